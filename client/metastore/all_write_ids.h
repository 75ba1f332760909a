#pragma once

#include <absl/status/statusor.h>

#include "client/hive/metastore_client.h"

namespace skep::client {

// Like MetastoreClient::GetWriteIds, but also returns the ids that Hive leaves out. When all the
// writes that it still records for a table are aborted or open, Hive ends the list at the first.
// Errors: those of the client.
absl::StatusOr<WriteIdSnapshot> GetAllWriteIds(hive::MetastoreClient& metastore,
                                               const TableName& table,
                                               const TxnSnapshot& txns);

}  // namespace skep::client
