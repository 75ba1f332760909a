#include "storage/table/inspect/duplicate_files.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/table/file_facts.h"
#include "storage/table/source_errors.h"

namespace skep::table {
namespace {

std::optional<orc::AcidKey> FirstRowIdFromTail(const SourceFile& file) {
  if (const auto& ids = file.synthetic) {
    return orc::AcidKey{ids->write_id, ids->bucket_property, ids->first_row_id};
  }
  const std::vector<orc::ColumnStatistics>& columns = file.tail->file_statistics;
  if (!file.tail->StatisticsTrusted() || columns.size() <= 4) return std::nullopt;
  const orc::ColumnStatistics& write_id = columns[2];
  const orc::ColumnStatistics& bucket = columns[3];
  const orc::ColumnStatistics& row_id = columns[4];
  if (!write_id.int_min || !bucket.int_min || !row_id.int_min) return std::nullopt;
  if (write_id.int_min != write_id.int_max || bucket.int_min != bucket.int_max) return std::nullopt;
  return orc::AcidKey{*write_id.int_min, static_cast<int32_t>(*bucket.int_min), *row_id.int_min};
}

bool FromSameStatement(const SourceFile& a, const SourceFile& b) {
  return a.dir && b.dir && a.dir->max_write_id == b.dir->max_write_id &&
         a.dir->statement == b.dir->statement;
}

}  // namespace

absl::Status CheckNoDuplicateFiles(fs::FileSystem& fs, const std::vector<SourceFile>& inserts) {
  if (inserts.size() < 2) return absl::OkStatus();
  const bool suspicious =
      std::ranges::adjacent_find(inserts, FromSameStatement) != inserts.end() ||
      std::ranges::any_of(inserts, [](const SourceFile& f) { return !f.dir && !f.synthetic; });
  // An update of the first layout repeats the id of its row, so there only its own directory
  // counts.
  std::map<std::pair<std::string_view, orc::AcidKey>, const SourceFile*> seen;
  for (const SourceFile& file : inserts) {
    if (file.tail->rows == 0) continue;
    std::optional<orc::AcidKey> key = FirstRowIdFromTail(file);
    if (!key && suspicious) {
      SKEP_ASSIGN_OR_RETURN(key, ReadRowId(fs, file, 0));
    }
    if (!key) continue;
    const auto scope = file.has_changes && file.dir ? file.dir->name : std::string_view();
    const auto [other, is_new] = seen.emplace(std::pair(scope, *key), &file);
    if (is_new) continue;
    return CorruptError(
        file.path,
        fmt::format("row id ({},{},{}) is also in {}, so one of the files is a copy or a failed "
                    "task attempt",
                    key->original_write_id,
                    key->bucket,
                    key->row_id,
                    Printable(other->second->path)));
  }
  return absl::OkStatus();
}

}  // namespace skep::table
