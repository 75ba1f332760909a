#include "client/cli/output_directory.h"

#include "client/table/warehouse_check.h"
#include "storage/model/errors.h"

namespace skep::cli {

absl::StatusOr<bool> TryToCheckOutsideTables(Run& run, const std::string& directory) {
  if (run.LacksLocalServer()) return false;
  const absl::StatusOr<client::Session*> session = run.session();
  if (!session.ok()) return false;
  absl::Status status = client::CheckOutsideTables(**session, run.io().fs, directory);
  if (ReasonOf(status) == ErrorReason::kLocationNotAllowed) return status;
  return status.ok();
}

}  // namespace skep::cli
