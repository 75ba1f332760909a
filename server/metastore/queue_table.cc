#include "server/metastore/queue_table.h"

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::metastore {
namespace {

// Hive 3.1.0 to 3.1.3 and HDP 3.1 have the same queue and cleaner. CDP's later schemas come with a
// cleaner that waits for transactions instead of locks.
constexpr std::string_view kSchemaVersion = "3.1.0";
constexpr std::string_view kHdpSchemaVersion = "3.1.1000";
constexpr std::string_view kFirstJob = "skep-txn-";
constexpr std::string_view kRetryJob = "skep-retry-";

std::string WhereHeld(const std::string& statement) {
  return statement +
         " WHERE CQ_ID = {id} AND CQ_STATE = 'w' AND CQ_WORKER_ID = {worker} AND CQ_HADOOP_JOB_ID "
         "= {job}";
}

std::string UpdateHeld(const std::string& assignments) {
  return WhereHeld("UPDATE COMPACTION_QUEUE SET " + assignments);
}

std::string DeleteHeld() { return WhereHeld("DELETE FROM COMPACTION_QUEUE"); }

std::string CopyHeldToHistory(QueueTable::Outcome outcome) {
  return WhereHeld(fmt::format(
      "INSERT INTO COMPLETED_COMPACTIONS (CC_STATE, CC_END, CC_ID, CC_DATABASE, CC_TABLE, "
      "CC_PARTITION, CC_TYPE, CC_TBLPROPERTIES, CC_WORKER_ID, CC_START, CC_RUN_AS) "
      "SELECT '{}', {{now}}, CQ_ID, CQ_DATABASE, CQ_TABLE, CQ_PARTITION, CQ_TYPE, "
      "CQ_TBLPROPERTIES, CQ_WORKER_ID, CQ_START, CQ_RUN_AS FROM COMPACTION_QUEUE",
      static_cast<char>(outcome)));
}

absl::Status WithAdvice(const absl::Status& status, std::string_view advice) {
  if (status.ok()) return status;
  return MakeError(ReasonOf(status), fmt::format("{}; {}", MessageOf(status), advice));
}

}  // namespace

absl::StatusOr<std::vector<QueueRow>> QueueTable::List() {
  SKEP_ASSIGN_OR_RETURN(
      const SqlResult result,
      Run("SELECT CQ_ID, CQ_DATABASE, CQ_TABLE, CQ_PARTITION, CQ_TYPE, CQ_TBLPROPERTIES, "
          "CQ_RUN_AS, CQ_STATE, CQ_WORKER_ID, CQ_HADOOP_JOB_ID FROM COMPACTION_QUEUE "
          "WHERE CQ_STATE = 'i' OR (CQ_STATE = 'w' AND CQ_WORKER_ID <> '') ORDER BY CQ_ID"));
  std::vector<QueueRow> rows;
  for (const std::vector<std::string>& values : result.rows) {
    QueueRow& row = rows.emplace_back();
    row.info.id = ParseInt64(values[0]).value_or(0);
    row.info.dbname = values[1];
    row.info.tablename = values[2];
    row.info.partitionname = values[3];
    row.info.type = values[4] == "i" ? hive::CompactionType::MINOR : hive::CompactionType::MAJOR;
    row.info.properties = values[5];
    row.info.runas = values[6];
    if (values[7] == "w") row.worker = values[8];
    const std::string_view job = values[9];
    row.is_retry = job.starts_with(kRetryJob);
    if (row.is_retry || job.starts_with(kFirstJob)) {
      row.txn = TxnId(ParseInt64(job.substr(job.rfind('-') + 1)).value_or(0));
    }
  }
  return rows;
}

absl::Status QueueTable::Take(const QueueRow& row) {
  return Change(
      "UPDATE COMPACTION_QUEUE SET CQ_STATE = 'w', CQ_WORKER_ID = {worker}, CQ_START = {now}, "
      "CQ_HADOOP_JOB_ID = {job} WHERE CQ_ID = {id} AND CQ_STATE = 'i'",
      row);
}

absl::Status QueueTable::Renew(const QueueRow& row) {
  return Change(UpdateHeld("CQ_START = {now}"), row);
}

absl::Status QueueTable::PutBack(const QueueRow& row, bool lost) {
  const std::string waiting = "CQ_STATE = 'i', CQ_WORKER_ID = NULL, CQ_START = NULL";
  return Change(UpdateHeld(lost ? waiting : waiting + ", CQ_HADOOP_JOB_ID = NULL"), row);
}

absl::Status QueueTable::HandToCleaner(const QueueRow& row, WriteId highest) {
  return Change(UpdateHeld("CQ_STATE = 'r', CQ_WORKER_ID = NULL, CQ_RUN_AS = {run_as}, "
                           "CQ_HIGHEST_WRITE_ID = " +
                           std::to_string(highest.value())),
                row);
}

absl::Status QueueTable::MoveToHistory(const QueueRow& row, Outcome outcome) {
  absl::Status status = Run("BEGIN").status();
  if (status.ok()) status = Change(CopyHeldToHistory(outcome), row);
  if (status.ok()) status = Change(DeleteHeld(), row);
  if (connection_ != nullptr) status.Update(Run(status.ok() ? "COMMIT" : "ROLLBACK").status());
  return status;
}

absl::Status QueueTable::Connect() {
  SKEP_ASSIGN_OR_RETURN(const DatabaseLogin login, ReadLogin(options_));
  postgres_ = login.postgres;
  auto connected = postgres_ ? ConnectToPostgres(login) : ConnectToMysql(login);
  SKEP_RETURN_IF_ERROR(
      WithAdvice(connected.status(), "check --metastore-db, its password file and its CA file"));
  connection_ = *std::move(connected);
  return CheckSchemaAndGrants();
}

absl::Status QueueTable::CheckSchemaAndGrants() {
  constexpr std::string_view kGrants =
      "it must be the metastore's database, where the user needs SELECT on VERSION, "
      "SELECT, UPDATE and DELETE on COMPACTION_QUEUE, and INSERT on COMPLETED_COMPACTIONS";
  const auto found = connection_->Run(postgres_ ? R"(SELECT "SCHEMA_VERSION" FROM "VERSION")"
                                                : "SELECT SCHEMA_VERSION FROM VERSION");
  SKEP_RETURN_IF_ERROR(WithAdvice(found.status(), kGrants));
  const std::string version = found->rows.size() == 1 ? found->rows[0][0] : "unknown";
  if (version != kSchemaVersion && version != kHdpSchemaVersion) {
    return MakeError(ErrorReason::kNotSupported,
                     fmt::format("its schema version is {}, and Skep knows only the cleaners of "
                                 "{} and HDP's {}; for Hive 4 and CDP, leave out --metastore-db",
                                 Printable(version),
                                 kSchemaVersion,
                                 kHdpSchemaVersion));
  }
  // These match no row. A missing grant must show before a request is taken.
  for (const std::string& statement :
       {UpdateHeld("CQ_START = {now}"), CopyHeldToHistory(Outcome::kFailed), DeleteHeld()}) {
    SKEP_RETURN_IF_ERROR(WithAdvice(Send(statement, {}).status(), kGrants));
  }
  return absl::OkStatus();
}

absl::StatusOr<SqlResult> QueueTable::Send(std::string_view statement, const QueueRow& row) {
  SKEP_ASSIGN_OR_RETURN(const std::string worker, connection_->Quote(row.worker));
  SKEP_ASSIGN_OR_RETURN(const std::string run_as, connection_->Quote(row.info.runas));
  const std::string job =
      fmt::format("'{}{}'", row.is_retry ? kRetryJob : kFirstJob, row.txn.value());
  const std::string_view now =
      postgres_ ? "ROUND(EXTRACT(EPOCH FROM NOW()) * 1000)" : "UNIX_TIMESTAMP() * 1000";
  return connection_->Run(fmt::format(fmt::runtime(statement),
                                      fmt::arg("id", row.info.id),
                                      fmt::arg("worker", worker),
                                      fmt::arg("job", job),
                                      fmt::arg("run_as", run_as),
                                      fmt::arg("now", now)));
}

absl::StatusOr<SqlResult> QueueTable::Run(std::string_view statement, const QueueRow& row) {
  const absl::Status connected = connection_ == nullptr ? Connect() : absl::OkStatus();
  absl::StatusOr<SqlResult> result = connected.ok() ? Send(statement, row) : connected;
  if (result.ok()) return result;
  connection_.reset();  // which also rolls back
  return MakeError(
      ErrorReason::kMetastoreUnavailable,
      fmt::format("the database {}: {}", Printable(url()), MessageOf(result.status())));
}

absl::Status QueueTable::Change(std::string_view statement, const QueueRow& row) {
  SKEP_ASSIGN_OR_RETURN(const SqlResult result, Run(statement, row));
  if (result.matched == 1) return absl::OkStatus();
  return MakeError(
      ErrorReason::kOperationNotAllowed,
      "the request was taken from this worker, or its table was dropped; see SHOW COMPACTIONS");
}

}  // namespace skep::metastore
