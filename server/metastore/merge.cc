#include "server/metastore/merge.h"

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/table/source_errors.h"
#include "storage/table/sources.h"

namespace skep::metastore {

absl::StatusOr<compact::CompactionResult> Merge(fs::FileSystem& fs,
                                                const compact::CompactionRequest& request) {
  // With hive.mm.allow.originals, which any Hive session can set, these files are table data.
  if (request.kind == TableKind::kInsertOnly && request.type == CompactionType::kMajor) {
    const absl::StatusOr<acid::Listing> listing = table::ListDirectory(fs, request.directory);
    SKEP_RETURN_IF_ERROR(table::MissingIfNotFound(listing.status(), request.directory));
    SKEP_ASSIGN_OR_RETURN(
        const acid::Selection selection,
        acid::SelectDirectories(*listing, request.write_ids.ForCompactor(), request.visibility));
    if (!selection.originals.empty()) {
      const std::string path =
          fs::JoinPath(request.directory, selection.originals.front().relative_path);
      return MakeError(ErrorReason::kNotSupported,
                       Printable(path) +
                           " is outside the deltas of an insert-only table, and a base would hide "
                           "it; rewrite the table with INSERT OVERWRITE, or move the file out",
                       {{"path", path}});
    }
  }
  return compact::RunCompaction(fs, request);
}

}  // namespace skep::metastore
