#pragma once

// What a command is waiting for, as the end of "waiting for …".

#include <string>

#include <absl/status/statusor.h>
#include <fmt/format.h>

#include "skep/session.h"
#include "storage/base/text.h"

namespace skep::client {

// For any message that has a transaction and its owner.
std::string DescribeHolder(const auto& txn) {
  return Printable(fmt::format(
      "transaction {} of {}@{} ({})", txn.txn_id(), txn.user(), txn.host(), txn.agent()));
}

// The open transactions that write the table. Empty without any.
absl::StatusOr<std::string> DescribeWriters(Session& session, const TableName& table);
// Those who hold or await a lock on the table. Empty without any.
absl::StatusOr<std::string> DescribeLocks(Session& session, const TableName& table);
// For a table whose compactions are unfinished: the readers that hold up the cleaner, if any.
absl::StatusOr<std::string> DescribeCleaning(Session& session, const TableName& table);

}  // namespace skep::client
