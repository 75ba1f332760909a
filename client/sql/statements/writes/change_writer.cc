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

absl::Status ChangeWriter::Apply(const Chunk& chunk) {
  std::map<std::pair<Action::Kind, int32_t>, std::vector<idx_t>> groups;
  for (idx_t row = 0; row < chunk.size; ++row) {
    int32_t partition = 0;
    if (!chunk.columns[kPartitionIndexColumn].IsNull(row)) {
      const MatchedRow matched = MatchedRowAt(chunk, row);
      if (change_.source) SKEP_RETURN_IF_ERROR(NoteMatch(matched));
      partition = matched.partition;
    }
    if (chunk.columns[kActionColumn].IsNull(row)) continue;
    const auto action = static_cast<size_t>(chunk.columns[kActionColumn].Integer(row));
    ++counts_[action];
    groups[{change_.actions[action].kind, partition}].push_back(row);
  }
  for (const auto& [key, rows] : groups) SKEP_RETURN_IF_ERROR(Write(chunk, key.first, rows));
  return absl::OkStatus();
}

absl::Status ChangeWriter::Write(const Chunk& chunk,
                                 Action::Kind kind,
                                 const std::vector<idx_t>& rows) {
  if (kind == Action::Kind::kInsert) {
    const auto batch = ToBatch(chunk, kFirstNewColumn, target_.columns, rows);
    return batch.ok() ? writer_.Insert(**batch) : batch.status();
  }
  client::RowIds ids;
  for (const idx_t row : rows) {
    const orc::AcidKey id = MatchedRowAt(chunk, row).id;
    ids.write_id.push_back(id.original_write_id);
    ids.bucket.push_back(id.bucket);
    ids.row_id.push_back(id.row_id);
  }
  const std::string& partition = target_.partitions[MatchedRowAt(chunk, rows[0]).partition];
  if (kind == Action::Kind::kDelete) return writer_.Delete(partition, ids);
  const auto batch = ToBatch(chunk, kFirstNewColumn, target_.table.schema.columns, rows);
  return batch.ok() ? writer_.Update(partition, ids, **batch) : batch.status();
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
