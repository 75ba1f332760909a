#include "server/duties/register_scan.h"

#include <utility>

#include "storage/base/status_macros.h"

namespace skep::duties {

absl::StatusOr<RegisterScanResult> ScanForRegister(fs::FileSystem& fs,
                                                   const RegisterScanRequest& request) {
  SKEP_ASSIGN_OR_RETURN(table::ExistingTable found, table::ScanExistingTable(fs, request));
  return RegisterScanResult{{.name = request.name,
                             .location = request.location,
                             .kind = found.kind,
                             .format = found.format,
                             .schema = std::move(found.schema),
                             .properties = std::move(found.properties),
                             .highest_write_id = found.highest_write_id,
                             .aborted_write_ids = std::move(found.aborted_write_ids),
                             .partitions = std::move(found.partitions),
                             .adopted_txn_bound = found.adopted_txn_bound,
                             .adopted_aborted_txns = std::move(found.adopted_aborted_txns),
                             .files = std::move(found.files)},
                            std::move(found.notes)};
}

}  // namespace skep::duties
