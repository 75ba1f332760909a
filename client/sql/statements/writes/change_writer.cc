#include "client/sql/statements/writes/change_writer.h"

#include <map>
#include <utility>

#include <fmt/format.h>

#include "client/sql/translate/translator.h"
#include "storage/base/status_macros.h"

namespace skep::sql {

ChangeWriter::MatchedRow ChangeWriter::MatchedRowAt(const Chunk& chunk, idx_t row) {
  return {static_cast<int32_t>(chunk.columns[kPartitionIndexColumn].Integer(row)),
          {static_cast<int64_t>(chunk.columns[kWriteIdColumn].Integer(row)),
           static_cast<int32_t>(chunk.columns[kBucketColumn].Integer(row)),
           static_cast<int64_t>(chunk.columns[kRowIdColumn].Integer(row))}};
}

absl::StatusOr<ChunkAction> ChangeWriter::Convert(const Chunk& chunk) {
  std::map<std::pair<Action::Kind, int32_t>, std::vector<idx_t>> rows_of_groups;
  std::vector<MatchedRow> matches;
  std::vector<size_t> actions;
  for (idx_t row = 0; row < chunk.size; ++row) {
    int32_t partition = 0;
    if (!chunk.columns[kPartitionIndexColumn].IsNull(row)) {
      const MatchedRow matched = MatchedRowAt(chunk, row);
      if (change_.source) matches.push_back(matched);
      partition = matched.partition;
    }
    if (chunk.columns[kActionColumn].IsNull(row)) continue;
    actions.push_back(static_cast<size_t>(chunk.columns[kActionColumn].Integer(row)));
    rows_of_groups[{change_.actions[actions.back()].kind, partition}].push_back(row);
  }
  std::vector<Group> groups;
  for (const auto& [key, rows] : rows_of_groups)
    SKEP_RETURN_IF_ERROR(Fill(groups.emplace_back(Group{key.first, key.second}), chunk, rows));
  return [this,
          matches = std::move(matches),
          actions = std::move(actions),
          groups = std::move(groups)] {
    for (const MatchedRow& row : matches) SKEP_RETURN_IF_ERROR(NoteMatch(row));
    for (const size_t action : actions) ++counts_[action];
    for (const Group& group : groups) SKEP_RETURN_IF_ERROR(Write(group));
    return absl::OkStatus();
  };
}

absl::Status ChangeWriter::Fill(Group& group,
                                const Chunk& chunk,
                                const std::vector<idx_t>& rows) const {
  const bool inserts = group.kind == Action::Kind::kInsert;
  for (size_t i = 0; !inserts && i < rows.size(); ++i) {
    const orc::AcidKey id = MatchedRowAt(chunk, rows[i]).id;
    group.ids.write_id.push_back(id.original_write_id);
    group.ids.bucket.push_back(id.bucket);
    group.ids.row_id.push_back(id.row_id);
  }
  if (group.kind == Action::Kind::kDelete) return absl::OkStatus();
  const std::vector<Column>& columns = inserts ? target_.columns : target_.table.schema.columns;
  SKEP_ASSIGN_OR_RETURN(group.new_rows, ToBatch(chunk, kFirstNewColumn, columns, rows));
  return absl::OkStatus();
}

absl::Status ChangeWriter::Write(const Group& group) {
  if (group.kind == Action::Kind::kInsert) return writer_.Insert(*group.new_rows);
  const std::string& partition = target_.partitions[group.partition];
  return group.kind == Action::Kind::kDelete
             ? writer_.Delete(partition, group.ids)
             : writer_.Update(partition, group.ids, *group.new_rows);
}

absl::Status ChangeWriter::NoteMatch(const MatchedRow& row) {
  if (matched_[row.partition].Insert(row.id)) return absl::OkStatus();
  const std::string& partition = target_.partitions[row.partition];
  return MakeError(
      ErrorReason::kInvalidRequest,
      fmt::format(
          "more than one row of the source matches the row of {}{}{} whose ROW__ID has writeid {}, "
          "bucketid {} and rowid {}; remove the duplicates from the source",
          target_.table.name.ToString(),
          partition.empty() ? "" : "/",
          partition,
          row.id.original_write_id,
          row.id.bucket,
          row.id.row_id));
}

}  // namespace skep::sql
