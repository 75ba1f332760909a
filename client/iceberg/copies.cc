#include "client/iceberg/copies.h"

#include <string>

#include "client/iceberg/state.h"
#include "client/iceberg/target_files.h"
#include "client/table/iceberg_table.h"
#include "storage/base/status_macros.h"

namespace skep::iceberg {
namespace {

// Any state counts, because others may have written the table since its last sync.
absl::StatusOr<bool> WasSyncedFrom(const TargetFiles& target,
                                   const client::TableDescription& source) {
  SKEP_ASSIGN_OR_RETURN(const auto entries, fs::ListOrEmpty(target.fs(), target.PathOf("_skep")));
  for (const fs::DirEntry& entry : entries) {
    const std::string path = TargetFiles::StatePath(entry.name.substr(0, entry.name.find('.')));
    if (fs::BaseName(path) != entry.name) continue;
    SKEP_ASSIGN_OR_RETURN(const std::string bytes, target.Read(path));
    SKEP_ASSIGN_OR_RETURN(const SyncState state, DecodeState(target.PathOf(path), bytes));
    if (state.source_id == source.id.value() || state.source == source.name.ToString()) return true;
  }
  return false;
}

}  // namespace

std::vector<TableName> FindCopiesOf(fs::FileSystem& fs,
                                    const std::vector<client::TableDescription>& tables,
                                    const client::TableDescription& source) {
  std::vector<TableName> copies;
  for (const client::TableDescription& table : tables) {
    if (client::IsIcebergTable(table) &&
        WasSyncedFrom({fs, table.location, table.name.ToString()}, source).value_or(true))
      copies.push_back(table.name);
  }
  return copies;
}

}  // namespace skep::iceberg
