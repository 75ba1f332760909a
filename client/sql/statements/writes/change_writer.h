#pragma once

#include <cstdint>
#include <vector>

#include <absl/status/status.h>

#include "client/sql/engine/engine.h"
#include "client/sql/syntax/ast.h"
#include "client/table/statement.h"
#include "storage/table/rows/row_id_set.h"

namespace skep::sql {

// Writes the rows of Translator::TranslateChange. The arguments must outlive it.
class ChangeWriter {
 public:
  ChangeWriter(client::Statement& writer, const TableScan& target, const Change& change)
      : writer_(writer),
        target_(target),
        change_(change),
        counts_(change.actions.size()),
        matched_(target.partitions.size()) {}

  absl::Status Apply(const Chunk& chunk);
  // The number of rows of each action.
  const std::vector<int64_t>& counts() const { return counts_; }

 private:
  struct MatchedRow {
    int32_t partition;
    orc::AcidKey id;
  };

  static MatchedRow MatchedRowAt(const Chunk& chunk, idx_t row);
  // Hive's cardinality check: no row of the target may match two rows of the source.
  absl::Status NoteMatch(const MatchedRow& row);
  // `rows` have the same action and partition.
  absl::Status Write(const Chunk& chunk, Action::Kind kind, const std::vector<idx_t>& rows);

  client::Statement& writer_;
  const TableScan& target_;
  const Change& change_;
  std::vector<int64_t> counts_;
  std::vector<table::RowIdSet> matched_;  // by partition
};

}  // namespace skep::sql
