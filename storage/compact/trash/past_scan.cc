#include "storage/compact/trash/past_scan.h"

#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::compact {

bool IsLossOfFiles(const absl::Status& status) {
  const ErrorReason reason = ReasonOf(status);
  return reason == ErrorReason::kNotEnoughHistory || reason == ErrorReason::kMalformedDirectory ||
         reason == ErrorReason::kCorruptFile || absl::IsNotFound(status);
}

absl::StatusOr<std::unique_ptr<table::Scan>> OpenPastScan(TrashFileSystem& files,
                                                          const std::string& dir,
                                                          const table::PastDirectories& directories,
                                                          const WriteIdSnapshot& write_ids,
                                                          table::ScanOptions options) {
  SKEP_ASSIGN_OR_RETURN(const acid::Selection selection,
                        options.selection ? *options.selection : directories.Select(write_ids));
  options.selection = selection;
  options.record = directories.RecordOf(selection);
  constexpr int kAttempts = 3;
  for (int attempt = 1;; ++attempt) {
    auto scan = table::Scan::Open(files, dir, write_ids, {AllTxnsVisible()}, options);
    if (!IsLossOfFiles(scan.status()) || attempt == kAttempts) return scan;
    SKEP_RETURN_IF_ERROR(files.Refresh(dir));
  }
}

}  // namespace skep::compact
