#include "server/metastore/hive3_queue.h"

#include <unistd.h>

#include <algorithm>
#include <functional>
#include <utility>

#include <absl/synchronization/notification.h>
#include <fmt/format.h>

#include "server/duties/claim_watch.h"
#include "server/metastore/requests.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/user_name.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/hive/column_matching.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::metastore {
namespace {

constexpr int kMaxAttemptsPerClaim = 64;

void LogRequest(LogLevel level,
                std::string_view event,
                const QueueRow& row,
                std::string_view reason) {
  Log(level,
      event,
      {{"compaction_id", row.info.id},
       {"table", ObjectName({row.info.dbname, row.info.tablename}, row.info.partitionname)},
       {"reason", reason}});
}

// Only Hive's initiator names a user in its requests.
bool IsManualAndQueued(const QueueRow& row) { return row.worker.empty() && row.info.runas.empty(); }

absl::Status OkIfLost(const absl::Status& status) {
  return duties::IsClaimLost(status) ? absl::OkStatus() : status;
}

absl::Status CheckSafeInHive3(fs::FileSystem& fs, const Target& target) {
  // The cleaner would forget the aborted writes of every partition.
  if (target.IsPartitionedTable()) {
    return MakeError(ErrorReason::kNotSupported,
                     "the table is partitioned; name a partition in the request");
  }
  if (fs.RenamesAtomically(target.directory)) return absl::OkStatus();
  return MakeError(
      ErrorReason::kNotSupported,
      Printable(target.directory) +
          " is on an object store, where Hive 3 would read an output before it is complete; "
          "rewrite it with INSERT OVERWRITE instead");
}

}  // namespace

Hive3Queue::Hive3Queue(const hive::ConnectionOptions& connection,
                       const DatabaseOptions& database,
                       const std::string& host,
                       Clock& clock,
                       fs::FileSystem& fs,
                       state::Pools& pools)
    : clock_(clock),
      fs_(fs),
      pools_(pools),
      client_(connection),
      table_(database),
      executor_("skep-metastore", 1, clock) {
  owner_.__set_num_txns(1);
  owner_.__set_user(UserName(::geteuid()));
  owner_.__set_hostname(host);
}

void Hive3Queue::Claim(const state::ClaimCompaction& command, Claimed done) {
  executor_.Post([this, command, done = std::move(done)]() mutable {
    owner_.__set_agentInfo(command.worker);
    done(ClaimNext());
  });
}

void Hive3Queue::Heartbeat(const state::HeartbeatCompaction& command, Done done) {
  executor_.Post([this, command, done = std::move(done)]() mutable {
    const absl::Status status = CheckHeld(command.id);
    done(status.ok() && clock_.MonoNow() >= next_heartbeat_ ? Renew() : status);
  });
}

void Hive3Queue::Spend(CompactionId /*id*/, int64_t bytes, Pause done) {
  executor_.Post([this, bytes, done = std::move(done)]() mutable {
    if (clock_.MonoNow() >= next_listing_) {
      const auto rows = table_.List();
      const auto is_held_up = [this](const QueueRow& row) {
        return IsManualAndQueued(row) && !locked_.contains({row.info.dbname, row.info.tablename});
      };
      if (rows.ok() && std::ranges::any_of(*rows, is_held_up))
        return done(std::chrono::milliseconds(0));
      next_listing_ = clock_.MonoNow() + std::chrono::seconds(2);
    }
    done(pools_.Spend("", bytes, clock_.MonoNow()));
  });
}

void Hive3Queue::Publish(const state::PublishCompaction& command, Done done) {
  executor_.Post([this, command, done = std::move(done)]() mutable {
    const absl::Status status = CheckHeld(command.id);
    done(status.ok() ? EndAttempt(HandOver(command.highest_write_id)) : status);
  });
}

void Hive3Queue::Fail(const state::FinishCompaction& command, Done done) {
  executor_.Post([this, command, done = std::move(done)]() mutable {
    if (const absl::Status status = CheckHeld(command.id); !status.ok()) return done(status);
    const auto outcome =
        command.nothing_to_do ? QueueTable::Outcome::kAttempted : QueueTable::Outcome::kFailed;
    done(EndAttempt(command.state == CompactionState::kInitiated
                        ? table_.PutBack(*held_, /*lost=*/false)
                        : table_.MoveToHistory(*held_, outcome)));
  });
}

absl::Status Hive3Queue::Confirm() {
  absl::Status status;
  absl::Notification answered;
  executor_.Post([&] {
    status = Renew();
    if (!absl::IsUnavailable(status)) return answered.Notify();
    LogRequest(LogLevel::kWarn, "compaction.waiting", *held_, MessageOf(status));
    executor_.PostAt(clock_.MonoNow() + std::chrono::seconds(2), [&] { answered.Notify(); });
  });
  answered.WaitForNotification();
  return status;
}

Hive3Queue::ClaimResult Hive3Queue::ClaimNext() {
  // An outage interrupted the last attempt.
  if (held_) SKEP_RETURN_IF_ERROR(OkIfLost(EndAttempt(table_.PutBack(*held_, /*lost=*/false))));
  if (clock_.MonoNow() >= next_recovery_) SKEP_RETURN_IF_ERROR(Recover());
  std::erase_if(locked_, [&](const auto& table) { return table.second <= clock_.MonoNow(); });
  SKEP_ASSIGN_OR_RETURN(std::vector<QueueRow> rows, table_.List());
  if (pools_.IsLimited("")) std::stable_partition(rows.begin(), rows.end(), IsManualAndQueued);
  const Timestamp now = clock_.Now();
  if (pools_.NextStart("", now) > now) std::erase_if(rows, std::not_fn(IsManualAndQueued));
  int attempts = 0;
  for (const QueueRow& row : rows) {
    if (!row.worker.empty() || locked_.contains({row.info.dbname, row.info.tablename})) continue;
    SKEP_RETURN_IF_ERROR(CheckSameMetastore(row));
    if (!same_metastore_ || ++attempts > kMaxAttemptsPerClaim) break;
    ClaimResult claimed = Attempt(row);
    if (claimed.ok() && claimed->has_value()) {
      if (!IsManualAndQueued(row)) (*claimed)->budget = pools_.BudgetOf("");
      return claimed;
    }
    SKEP_RETURN_IF_ERROR(OkIfLost(claimed.status()));
  }
  return std::nullopt;
}

// Another metastore's cleaner would act on a table that was never compacted. The question stays
// open if the row has changed meanwhile. It is asked only once, since Hive 3 lists all its history.
absl::Status Hive3Queue::CheckSameMetastore(const QueueRow& row) {
  if (same_metastore_) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto entry, client_.FindCompaction(row.info.id));
  same_metastore_ =
      entry && entry->dbname == row.info.dbname && entry->tablename == row.info.tablename &&
      (row.worker.empty() ? entry->state == hive::kStateInitiated : entry->workerid == row.worker);
  if (same_metastore_) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const std::vector<QueueRow> rows, table_.List());
  if (std::ranges::count(rows, row) == 0) return absl::OkStatus();
  return MakeError(
      ErrorReason::kMetastoreFailed,
      fmt::format("the metastore does not show request {} of the database {}; --metastore-db must "
                  "name the one in its javax.jdo.option.ConnectionURL",
                  row.info.id,
                  Printable(table_.url())));
}

absl::Status Hive3Queue::Recover() {
  SKEP_ASSIGN_OR_RETURN(const std::vector<QueueRow> rows, table_.List());
  SKEP_ASSIGN_OR_RETURN(config_, ReadConfig(client_, config_));
  // After the rows, whose transactions were opened before they were taken.
  SKEP_ASSIGN_OR_RETURN(const TxnSnapshot txns, client_.GetTxns());
  for (const QueueRow& row : rows) {
    if (!row.worker.starts_with(kNamePrefix) || row.txn.is_none()) continue;
    if (row.worker != owner_.agentInfo && txns.ids->IsOpen(row.txn.value())) continue;
    SKEP_RETURN_IF_ERROR(CheckSameMetastore(row));
    if (same_metastore_) SKEP_RETURN_IF_ERROR(OkIfLost(ReleaseLost(row)));
  }
  next_recovery_ = clock_.MonoNow() + config_.txn_timeout / 4;
  return absl::OkStatus();
}

// Only one retry: the compaction itself may be what kills its workers.
absl::Status Hive3Queue::ReleaseLost(const QueueRow& row) {
  SKEP_RETURN_IF_ERROR(client_.Abort(row.txn));
  SKEP_RETURN_IF_ERROR(row.is_retry ? table_.MoveToHistory(row, QueueTable::Outcome::kFailed)
                                    : table_.PutBack(row, /*lost=*/true));
  LogRequest(LogLevel::kWarn,
             "compaction.failed",
             row,
             fmt::format("the worker was lost ({}); {}",
                         row.worker,
                         row.is_retry ? "check its log and request again" : "queued again"));
  return absl::OkStatus();
}

// No value: the request was failed or put back.
Hive3Queue::ClaimResult Hive3Queue::Attempt(const QueueRow& waiting) {
  SKEP_ASSIGN_OR_RETURN(const TxnId txn, client_.OpenTxn(owner_));
  held_ = {.info = waiting.info,
           .worker = owner_.agentInfo,
           .txn = txn,
           .is_retry = !waiting.txn.is_none()};
  handover_sent_ = false;
  if (const absl::Status taken = table_.Take(*held_); !taken.ok()) return EndAttempt(taken);
  // This frees the earlier attempt's lock, and lets the worker remove its temporary directory.
  if (held_->is_retry) SKEP_RETURN_IF_ERROR(client_.Abort(waiting.txn));

  ClaimResult claimed = Prepare();
  if (claimed.ok() ? claimed->has_value() : absl::IsUnavailable(claimed.status())) return claimed;
  if (claimed.ok()) {  // no failure, since two would end the table's automatic compactions
    LogRequest(LogLevel::kInfo,
               "compaction.given_back",
               waiting,
               "another transaction holds a conflicting lock; see SHOW LOCKS");
    locked_[{waiting.info.dbname, waiting.info.tablename}] =
        clock_.MonoNow() + config_.HeartbeatInterval();
    SKEP_RETURN_IF_ERROR(EndAttempt(table_.PutBack(*held_, /*lost=*/false)));
  } else {
    LogRequest(LogLevel::kWarn, "compaction.failed", waiting, MessageOf(claimed.status()));
    SKEP_RETURN_IF_ERROR(EndAttempt(table_.MoveToHistory(*held_, QueueTable::Outcome::kFailed)));
  }
  return std::nullopt;
}

// No value: the table is locked.
Hive3Queue::ClaimResult Hive3Queue::Prepare() {
  hive::CompactionInfoStruct& info = held_->info;
  SKEP_ASSIGN_OR_RETURN(const bool locked, TryLock(client_, info, owner_, held_->txn));
  if (!locked) return std::nullopt;
  SKEP_ASSIGN_OR_RETURN(const Target target, ResolveRequest(client_, config_, info));
  SKEP_RETURN_IF_ERROR(CheckSafeInHive3(fs_, target));
  if (info.runas.empty()) {
    SKEP_ASSIGN_OR_RETURN(info.runas, RunAsUser(fs_, config_, target.directory));
  }
  SKEP_ASSIGN_OR_RETURN(state::ClaimedCompaction claimed,
                        MakeClaim(client_, info, target, held_->txn));
  claimed.naming = OutputNaming::kHive3;
  // As Hive 3 reads. The merge then refuses a renamed column, whose old values Hive does not show.
  if (ColumnMatchingOf(target.table.format, target.table.properties) ==
      ColumnMatching::kUnambiguous) {
    claimed.table.properties[std::string(kColumnMatchingProperty)] = "name";
  }
  // A reader with an older snapshot could not skip the later rows of a merged delta.
  if (target.table.kind == TableKind::kInsertOnly) claimed.row.type = CompactionType::kMajor;
  return claimed;
}

absl::Status Hive3Queue::CheckHeld(CompactionId id) const {
  if (held_ && held_->info.id == id.value()) return absl::OkStatus();
  return MakeError(ErrorReason::kNoSuchCompaction,
                   fmt::format("this worker does not hold compaction {}", id.value()));
}

absl::Status Hive3Queue::Renew() {
  SKEP_RETURN_IF_ERROR(LostIfEnded(client_.Heartbeat(held_->txn)));
  SKEP_RETURN_IF_ERROR(table_.Renew(*held_));
  next_heartbeat_ = clock_.MonoNow() + config_.HeartbeatInterval();
  return absl::OkStatus();
}

// Can be repeated after an error.
absl::Status Hive3Queue::HandOver(WriteId highest) {
  if (std::exchange(handover_sent_, true)) {
    SKEP_ASSIGN_OR_RETURN(const std::vector<QueueRow> rows, table_.List());
    const auto is_held = [&](const QueueRow& row) { return row.info.id == held_->info.id; };
    if (std::ranges::none_of(rows, is_held)) return absl::OkStatus();
  }
  return highest.value() > 0 ? table_.HandToCleaner(*held_, highest)
                             : table_.MoveToHistory(*held_, QueueTable::Outcome::kSucceeded);
}

// Returns `change`, the result of the attempt's last statement. While that is unknown, the request
// stays held.
absl::Status Hive3Queue::EndAttempt(const absl::Status& change) {
  if (absl::IsUnavailable(change)) return change;
  // It wrote nothing, so a timeout is as good as the commit.
  client_.Commit(held_->txn).IgnoreError();
  held_.reset();
  return change;
}

}  // namespace skep::metastore
