#include "storage/compact/checks/reader_check.h"

#include "storage/base/status_macros.h"
#include "storage/compact/checks/missed_inputs.h"
#include "storage/table/source_errors.h"

namespace skep::compact {

absl::StatusOr<std::unique_ptr<table::Scan>> OpenAsReader(fs::FileSystem& fs,
                                                          const std::string& dir,
                                                          const WriteIdSnapshot& write_ids,
                                                          const acid::Visibility& visibility,
                                                          const table::ScanOptions& options) {
  auto scan = table::Scan::Open(fs, dir, write_ids, visibility, options);
  SKEP_RETURN_IF_ERROR(table::MissingIfNotFound(scan.status(), dir));
  const FileRecord* const record = options.record ? &*options.record : nullptr;
  SKEP_RETURN_IF_ERROR(
      CheckNoInputMissed(fs, dir, (*scan)->selection(), write_ids, options.kind, record));
  return scan;
}

}  // namespace skep::compact
