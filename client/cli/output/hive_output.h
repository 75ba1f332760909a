#pragma once

#include <string>

#include "client/session/transport/rpc.h"

namespace skep::cli {

// What Hive's SHOW TRANSACTIONS, SHOW LOCKS and SHOW COMPACTIONS print for the same facts: a header
// line, then tab-separated rows. Times are milliseconds since the epoch.
std::string HiveTransactions(const v1::ListTransactionsResponse& reply);
std::string HiveLocks(const v1::ListLocksResponse& reply);
std::string HiveCompactions(const v1::ListCompactionsResponse& reply);

}  // namespace skep::cli
