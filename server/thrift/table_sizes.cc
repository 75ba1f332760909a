#include "server/thrift/table_sizes.h"

#include <chrono>

#include "server/thrift/directories.h"
#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/fs/location.h"

namespace skep::thrift {
namespace {

struct FileTotals {
  int64_t files = 0;
  int64_t bytes = 0;
};

absl::StatusOr<FileTotals> TotalsBelow(Caller& caller, Text root) {
  const MonoTime deadline = caller.Now() + std::chrono::seconds(2);
  fs::FileSystem& fs = caller.environment().fs;
  FileTotals totals;
  Strings directories = {root};
  for (size_t i = 0; i < directories.size(); ++i) {
    SKEP_ASSIGN_OR_RETURN(const auto entries, fs::ListOrEmpty(fs, directories[i]));
    for (const fs::DirEntry& entry : entries) {
      if (caller.Now() > deadline) return absl::DeadlineExceededError("too many files");
      if (acid::IsHiddenName(entry.name)) continue;
      const std::string path = fs::JoinPath(directories[i], entry.name);
      if (entry.kind == fs::EntryKind::kDirectory) directories.push_back(path);
      if (entry.kind != fs::EntryKind::kFile) continue;
      SKEP_ASSIGN_OR_RETURN(const fs::FileInfo info, fs.Stat(path));
      ++totals.files;
      totals.bytes += info.size;
    }
  }
  return totals;
}

}  // namespace

void MeasureFiles(Caller& caller, hive::CatalogTable& table) {
  const TableRow& row = table.row;
  const std::string location = fs::NormalizeLocation(row.location).value_or("");
  if (!OwnsFiles(row) || !row.schema.partition_columns.empty() ||
      hive::HasOwnMetadata(row.properties) || IsTrue(row.properties, "DO_NOT_UPDATE_STATS") ||
      !IsInWarehouse(caller.environment(), location) ||
      !caller.Reach().CheckFiles(location, "list").ok())
    return;
  Properties& parameters = table.fields.table.parameters;
  const absl::StatusOr<FileTotals> totals = TotalsBelow(caller, location);
  if (!totals.ok()) {
    for (const char* key : {"numFiles", "totalSize"}) parameters.erase(key);
  } else if (totals->files > 0 || parameters.contains("totalSize")) {
    parameters["numFiles"] = std::to_string(totals->files);
    parameters["totalSize"] = std::to_string(totals->bytes);
  }
}

}  // namespace skep::thrift
