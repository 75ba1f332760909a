#pragma once

#include <absl/status/status.h>

#include "server/rpc/services.h"
#include "server/rpc/unary.h"

#include "proto/skep/v1/transaction_service.pb.h"

namespace skep::rpc {

// Serves CommitTransaction. Readers treat a missing partition directory as lost data, so a commit
// that adds a partition creates the directory if the client wrote no file. A commit that names only
// listed partitions does not touch the warehouse.
absl::Status CommitTransaction(const Dependencies& dependencies,
                               const v1::CommitTransactionRequest& request,
                               Context& context,
                               v1::CommitTransactionResponse* response);

}  // namespace skep::rpc
