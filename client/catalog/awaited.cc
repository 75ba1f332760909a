#include "client/catalog/awaited.h"

#include <functional>
#include <set>
#include <utility>

#include "client/session/session_impl.h"
#include "proto/wire/base_wire.h"
#include "storage/base/status_macros.h"

namespace skep::client {

absl::StatusOr<std::string> DescribeWriters(Session& session, const TableName& table) {
  v1::ListTransactionsRequest request;
  wire::ToProto(table, request.mutable_table());
  SKEP_ASSIGN_OR_RETURN(const auto writers, session.impl().List(std::move(request)));
  if (writers.transactions().empty()) return "";
  return "the writers of " + table.ToString() + ": " +
         JoinText(writers.transactions(), ", ", DescribeHolder<v1::Transaction>);
}

absl::StatusOr<std::string> DescribeLocks(Session& session, const TableName& table) {
  v1::ListLocksRequest request;
  request.mutable_resource()->set_database(table.database);
  request.mutable_resource()->set_table(table.table);
  SKEP_ASSIGN_OR_RETURN(const auto locks, session.impl().List(std::move(request)));
  std::set<std::string> holders;
  for (const v1::Lock& lock : locks.locks())
    holders.insert(lock.txn_id() > 0 ? DescribeHolder(lock)
                                     : fmt::format("lock {}", lock.lock_id()));
  if (holders.empty()) return "";
  return "the locks on " + table.ToString() + ": " + JoinText(holders, ", ", std::identity());
}

absl::StatusOr<std::string> DescribeCleaning(Session& session, const TableName& table) {
  v1::ExplainCleanerRequest request;
  wire::ToProto(table, request.mutable_table());
  SKEP_ASSIGN_OR_RETURN(const auto cleaner, session.impl().Call(std::move(request)));
  std::set<std::string> readers;
  for (const auto& entry : cleaner.entries()) {
    for (const auto& pin : entry.pins())
      readers.insert(
          DescribeHolder(pin) +
          (pin.ended() ? ", which is aborted but may read on for one more txn.timeout" : ""));
  }
  if (readers.empty()) return "the compaction and cleaning of " + table.ToString();
  return "the readers of " + table.ToString() + ": " + JoinText(readers, ", ", std::identity());
}

}  // namespace skep::client
