#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "proto/hive/hive_types.h"
#include "server/metastore/sql_connection.h"
#include "storage/model/ids.h"

namespace skep::metastore {

// A request that is waiting or running.
struct QueueRow {
  hive::CompactionInfoStruct info;
  std::string worker;  // empty: it is waiting
  // Of Skep's last unfinished attempt, if any. Both are kept in the column for Hadoop's job id,
  // which Hive leaves as it is when it takes a request back.
  TxnId txn;
  bool is_retry = false;  // the attempt before that one did not finish either

  friend bool operator==(const QueueRow&, const QueueRow&) = default;
};

// The table COMPACTION_QUEUE of a Hive 3.1 metastore. Connects on demand, and then checks the
// schema's version and the grants. Thread-compatible.
//
// Errors: UNAVAILABLE, after which a change may or may not have been made; kOperationNotAllowed if
// the row no longer has the worker and the transaction of `row`, or in Take is no longer waiting.
class QueueTable {
 public:
  // Hive's codes. Its initiator gives a table up after failures, but not after attempts.
  enum class Outcome : char { kSucceeded = 's', kFailed = 'f', kAttempted = 'a' };

  explicit QueueTable(DatabaseOptions options) : options_(std::move(options)) {}

  const std::string& url() const { return options_.url; }

  // By ascending id.
  absl::StatusOr<std::vector<QueueRow>> List();
  absl::Status Take(const QueueRow& row);
  // Moves the start time, by which Hive judges whether the worker is alive.
  absl::Status Renew(const QueueRow& row);
  // If the attempt is `lost`, its transaction stays in the row.
  absl::Status PutBack(const QueueRow& row, bool lost);
  // `highest` must be positive: the cleaner takes 0 for no limit.
  absl::Status HandToCleaner(const QueueRow& row, WriteId highest);
  // Ends the request without cleaning.
  absl::Status MoveToHistory(const QueueRow& row, Outcome outcome);

 private:
  absl::Status Connect();
  absl::Status CheckSchemaAndGrants();
  // `statement` may name {id}, {worker}, {job} and {run_as} of the row, and the database's {now}.
  absl::StatusOr<SqlResult> Send(std::string_view statement, const QueueRow& row);
  absl::StatusOr<SqlResult> Run(std::string_view statement, const QueueRow& row = {});
  absl::Status Change(std::string_view statement, const QueueRow& row);

  const DatabaseOptions options_;
  bool postgres_ = false;
  std::unique_ptr<SqlConnection> connection_;  // null after an error
};

}  // namespace skep::metastore
