#pragma once

#include <cstdint>
#include <tuple>
#include <vector>

#include <absl/status/status.h>

#include "client/sql/engine/engine.h"
#include "client/sql/syntax/ast.h"
#include "client/table/statement.h"

namespace skep::sql {

// Writes the rows of Translator::TranslateChange. The arguments must outlive it.
class ChangeWriter {
 public:
  ChangeWriter(client::Statement& writer, const TableScan& target, const Change& change)
      : writer_(writer), target_(target), change_(change), counts_(change.actions.size()) {}

  absl::Status Apply(const Chunk& chunk);
  // Hive's cardinality check: no row of the target may match two rows of the source.
  absl::Status CheckMatchedOnce();
  // The number of rows of each action.
  const std::vector<int64_t>& counts() const { return counts_; }

 private:
  struct MatchedRow {
    int32_t partition;
    int32_t bucket;
    int64_t write_id;
    int64_t row_id;

    auto key() const { return std::tuple(partition, bucket, write_id, row_id); }
  };

  static MatchedRow MatchedRowAt(const Chunk& chunk, idx_t row);
  // `rows` have the same action and partition.
  absl::Status Write(const Chunk& chunk, Action::Kind kind, const std::vector<idx_t>& rows);

  client::Statement& writer_;
  const TableScan& target_;
  const Change& change_;
  std::vector<int64_t> counts_;
  std::vector<MatchedRow> matched_;
};

}  // namespace skep::sql
