#include "storage/table/first_layout.h"

#include <algorithm>

#include "storage/base/status_macros.h"
#include "storage/format/orc/acid/acid_schema.h"
#include "storage/table/file_facts.h"
#include "storage/table/source_errors.h"

namespace skep::table {
namespace {

absl::StatusOr<bool> HasOperationAbove(fs::FileSystem& fs, SourceFile file, int32_t limit) {
  file.first_layout = true;
  SKEP_ASSIGN_OR_RETURN(const auto reader,
                        OpenSource(fs,
                                   file,
                                   {.tail = file.tail},
                                   {.columns = std::vector<std::string>(), .acid_runs = true}));
  const auto is_above = [&](const orc::AcidRun& run) { return run.operation > limit; };
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const auto batch, reader->Next());
    if (batch == nullptr) return false;
    if (std::ranges::any_of(batch->runs, is_above)) return true;
  }
}

absl::StatusOr<bool> HoldsChanges(fs::FileSystem& fs, const SourceFile& file) {
  constexpr size_t kOperationField = 1;
  const orc::Tail& tail = *file.tail;
  // A major compaction keeps the last event of each row, which is then simply the row.
  const bool in_base = file.dir && file.dir->kind == acid::DirKind::kBase;
  const int32_t limit = in_base ? kUpdateOperation : kInsertOperation;
  if (tail.StatisticsTrusted() && tail.file_statistics.size() > kOperationField) {
    if (const auto highest = tail.file_statistics[kOperationField].int_max) return *highest > limit;
  }
  const std::optional<orc::AcidStats> counts = orc::AcidStatsOf(tail);
  if (counts && counts->deletes == 0 && (in_base || counts->updates == 0)) return false;
  return HasOperationAbove(fs, file, limit);
}

// Hive 3 names those rows by the encoded bucket property, so for it the deletes would miss.
absl::StatusOr<bool> NamesOriginalsAsHive2(fs::FileSystem& fs, const SourceFile& file) {
  SKEP_ASSIGN_OR_RETURN(const auto is_hive2, HasHive2RowIds(fs, file));
  if (is_hive2 != true) return false;
  // Such events sort before all others.
  SKEP_ASSIGN_OR_RETURN(const auto first, ReadRowId(fs, file, 0));
  return first && first->original_write_id == 0 && first->bucket < acid::kMaxBuckets;
}

}  // namespace

absl::StatusOr<bool> IsFileOfHive2(fs::FileSystem& fs, const SourceFile& file) {
  if (file.tail->user_metadata.contains(std::string(orc::kAcidVersionEntry))) return false;
  SKEP_ASSIGN_OR_RETURN(const auto is_hive2, HasHive2RowIds(fs, file));
  return is_hive2 == true;
}

absl::StatusOr<bool> ShowsFirstLayout(fs::FileSystem& fs, SourceFile& file, bool beside_originals) {
  if (!orc::HasAcidSchema(*file.tail)) return false;
  const orc::AcidStats counts = orc::AcidStatsOf(*file.tail).value_or(orc::AcidStats());
  if (file.holds_deletes()) {
    if (counts.updates > 0)
      return CorruptError(file.path, "has update events, which no delete delta has");
    return beside_originals ? NamesOriginalsAsHive2(fs, file) : false;
  }
  SKEP_ASSIGN_OR_RETURN(file.has_changes, HoldsChanges(fs, file));
  // Hive 2's split update counts the new rows as deletes, and other readers go by those counts.
  return file.has_changes || counts.deletes > 0;
}

void UseFirstLayout(SourceFile& file) {
  file.first_layout = true;
  if (file.synthetic && !file.dir) file.synthetic->bucket_property = file.bucket;
}

absl::Status RecognizeFirstLayout(fs::FileSystem& fs,
                                  bool has_originals,
                                  std::map<int32_t, BucketSources>& buckets) {
  std::vector<SourceFile*> all;
  for (auto& [bucket, files] : buckets) {
    for (SourceFile& file : files.inserts) all.push_back(&file);
    for (SourceFile& file : files.deletes) all.push_back(&file);
  }
  bool found = false;
  for (SourceFile* file : all) {
    SKEP_ASSIGN_OR_RETURN(const bool shows, ShowsFirstLayout(fs, *file, has_originals));
    found |= shows;
  }
  if (!found) return absl::OkStatus();
  for (SourceFile* file : all) UseFirstLayout(*file);
  return absl::OkStatus();
}

}  // namespace skep::table
