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

  // A ChunkConverter.
  absl::StatusOr<ChunkAction> Convert(const Chunk& chunk);
  // The number of rows of each action.
  const std::vector<int64_t>& counts() const { return counts_; }

 private:
  struct MatchedRow {
    int32_t partition;
    orc::AcidKey id;
  };

  // Rows with the same kind of action and the same partition.
  struct Group {
    Action::Kind kind;
    int32_t partition;
    client::RowIds ids = {};
    format::BatchPtr new_rows = nullptr;
  };

  static MatchedRow MatchedRowAt(const Chunk& chunk, idx_t row);
  // Hive's cardinality check: no row of the target may match two rows of the source.
  absl::Status NoteMatch(const MatchedRow& row);
  absl::Status Fill(Group& group, const Chunk& chunk, const std::vector<idx_t>& rows) const;
  absl::Status Write(const Group& group);

  client::Statement& writer_;
  const TableScan& target_;
  const Change& change_;
  std::vector<int64_t> counts_;
  std::vector<table::RowIdSet> matched_;  // by partition
};

}  // namespace skep::sql
