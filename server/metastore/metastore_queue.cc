#include "server/metastore/metastore_queue.h"

#include <utility>

#include <fmt/format.h>

#include "proto/hive/cloudera.h"
#include "server/duties/claim_watch.h"
#include "server/metastore/recovery.h"
#include "server/metastore/requests.h"
#include "server/state/compaction/compaction_rules.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::metastore {
namespace {

constexpr int kMaxRefusalsPerClaim = 64;

// Hive records the initiator of ALTER TABLE … COMPACT as "HOST-manual".
bool IsManual(const hive::CompactionEntry& entry) {
  return entry.initiatorId.empty() || entry.initiatorId.ends_with("manual");
}

absl::Status CheckEntry(const std::optional<hive::CompactionEntry>& entry,
                        const std::string& worker,
                        TxnId txn) {
  if (!entry) {
    return MakeError(ErrorReason::kNoSuchCompaction,
                     "the request is no longer in the metastore; the table may have been dropped");
  }
  if (entry->state == hive::kStateWorking && entry->workerid == worker &&
      entry->txnId == txn.value()) {
    return absl::OkStatus();
  }
  return MakeError(ErrorReason::kOperationNotAllowed,
                   fmt::format("the request was taken from this worker: its state is '{}', its "
                               "worker '{}' and its transaction {}",
                               Printable(entry->state),
                               Printable(entry->workerid),
                               entry->txnId));
}

// CheckEntry needs an entry's transaction, which older releases of CDP do not show. Their version
// numbers do not tell, because fixes are ported to several lines. False: there is no entry yet.
absl::StatusOr<bool> CheckShowsTransactions(hive::MetastoreClient& client,
                                            const std::string& version) {
  SKEP_ASSIGN_OR_RETURN(const auto entries, client.AllCompactions());
  if (entries.empty()) return false;
  if (entries.back().__isset.txnId) return true;
  return MakeError(ErrorReason::kNotSupported,
                   fmt::format("CDP's metastore {} does not show the transaction of a compaction, "
                               "so a worker cannot tell whether a request is still its own; "
                               "upgrade CDP, or keep Hive's workers",
                               Printable(version)));
}

}  // namespace

MetastoreQueue::MetastoreQueue(const hive::ConnectionOptions& connection,
                               std::string host,
                               Clock& clock,
                               fs::FileSystem& fs,
                               state::Pools& pools)
    : host_(std::move(host)),
      clock_(clock),
      fs_(fs),
      pools_(pools),
      client_(connection),
      executor_("skep-metastore", 1, clock) {}

void MetastoreQueue::Claim(const state::ClaimCompaction& command, Claimed done) {
  executor_.Post([this, command, done = std::move(done)]() mutable {
    ClaimResult result = ClaimNext(command);
    // The metastore may have given us an entry whose answer was lost.
    if (!result.ok()) next_recovery_ = {};
    done(std::move(result));
  });
}

void MetastoreQueue::Heartbeat(const state::HeartbeatCompaction& command, Done done) {
  executor_.Post([this, command, done = std::move(done)]() mutable {
    absl::Status status = CheckHeld(command.id);
    if (status.ok() && clock_.MonoNow() >= held_->next_heartbeat) status = Renew();
    done(status);
  });
}

void MetastoreQueue::Spend(CompactionId /*id*/, int64_t bytes, Pause done) {
  executor_.Post([this, bytes, done = std::move(done)]() mutable {
    if (FindManualRequest() > 0) return done(std::chrono::milliseconds(0));
    done(pools_.Spend(pool_, bytes, clock_.MonoNow()));
  });
}

void MetastoreQueue::Publish(const state::PublishCompaction& command, Done done) {
  executor_.Post([this, command, done = std::move(done)]() mutable {
    absl::Status status = CheckHeld(command.id);
    if (status.ok()) status = Commit(command.highest_write_id);
    if (status.ok() || duties::IsClaimLost(status)) return done(status);
    Log(LogLevel::kWarn,
        "compaction.publish_failed",
        {{"compaction_id", command.id.value()}, {"error", MessageOf(status)}});
    done(absl::UnavailableError(status.message()));  // so that the worker tries again
  });
}

void MetastoreQueue::Fail(const state::FinishCompaction& command, Done done) {
  executor_.Post([this, command, done = std::move(done)]() mutable {
    const absl::Status status = CheckHeld(command.id);
    done(status.ok() ? Finish(command.state, command.message, command.nothing_to_do) : status);
  });
}

MetastoreQueue::ClaimResult MetastoreQueue::ClaimNext(const state::ClaimCompaction& command) {
  worker_ = command.worker;
  pool_ = state::CanonicalPool(command.pool);
  if (held_ || clock_.MonoNow() >= next_recovery_) SKEP_RETURN_IF_ERROR(Recover());
  if (hive::IsCdp(config_.version) && config_.version != checked_version_) {
    SKEP_ASSIGN_OR_RETURN(const bool known, CheckShowsTransactions(client_, config_.version));
    if (!known) return std::nullopt;
    checked_version_ = config_.version;
  }
  hive::FindNextCompactRequest request;
  request.__set_workerId(worker_);
  request.__set_workerVersion(config_.version);  // any other version raises a warning in Hive
  if (!command.pool.empty() && command.pool != "default") request.__set_poolName(command.pool);
  return ClaimFirstRunnable(request);
}

MetastoreQueue::ClaimResult MetastoreQueue::ClaimFirstRunnable(
    const hive::FindNextCompactRequest& request) {
  const Timestamp now = clock_.Now();
  const bool is_closed = pools_.NextStart(pool_, now) > now;
  const int64_t manual = FindManualRequest();
  if (is_closed && manual == 0) return std::nullopt;
  for (int i = 0; i < kMaxRefusalsPerClaim; ++i) {
    SKEP_ASSIGN_OR_RETURN(const auto info, client_.ClaimCompaction(request));
    if (!info) break;
    held_ = Held{.info = *info};
    SKEP_ASSIGN_OR_RETURN(const bool can_wait, HeldCanWait());
    // A worker cannot choose among the requests, so it moves those in its way to the back.
    if (can_wait && (is_closed || info->id < manual)) {
      SKEP_RETURN_IF_ERROR(
          Finish(CompactionState::kInitiated, "queued again, behind a manual request", false));
      if (info->id > manual) break;
      continue;
    }
    ClaimResult claimed = Prepare();
    if (claimed.ok() && !claimed->has_value()) continue;
    if (claimed.ok() && can_wait) (*claimed)->budget = pools_.BudgetOf(pool_);
    if (claimed.ok() || absl::IsUnavailable(claimed.status())) return claimed;
    SKEP_RETURN_IF_ERROR(GiveUp(claimed.status()));
  }
  return std::nullopt;
}

absl::Status MetastoreQueue::GiveUp(const absl::Status& why) {
  const ErrorReason reason = ReasonOf(why);
  const bool refused = reason == ErrorReason::kNotSupported || reason == ErrorReason::kNoSuchTable;
  const auto& info = held_->info;
  Log(refused ? LogLevel::kInfo : LogLevel::kWarn,
      refused ? "compaction.refused" : "compaction.failed",
      {{"compaction_id", info.id},
       {"table", ObjectName({info.dbname, info.tablename}, info.partitionname)},
       {"reason", MessageOf(why)}});
  return Finish(
      refused ? CompactionState::kRefused : CompactionState::kFailed, MessageOf(why), false);
}

// The oldest one that is queued in a pool with limits, or 0. After an error, a later call finds it.
int64_t MetastoreQueue::FindManualRequest() {
  if (!pools_.IsLimited(pool_) || clock_.MonoNow() < next_listing_) return 0;
  for (const auto& entry : client_.CompactionsIn(hive::kStateInitiated)
                               .value_or(std::vector<hive::CompactionEntry>())) {
    if (IsManual(entry) && state::CanonicalPool(entry.poolName) == pool_) return entry.id;
  }
  next_listing_ = clock_.MonoNow() + std::chrono::seconds(2);
  return 0;
}

absl::StatusOr<bool> MetastoreQueue::HeldCanWait() {
  if (!pools_.IsLimited(pool_)) return false;
  SKEP_ASSIGN_OR_RETURN(const auto entry, client_.FindCompaction(held_->info.id));
  return entry && !IsManual(*entry);
}

absl::Status MetastoreQueue::Recover() {
  if (held_ && !held_->txn.is_none()) SKEP_RETURN_IF_ERROR(client_.Abort(held_->txn));
  held_.reset();
  SKEP_ASSIGN_OR_RETURN(config_, ReadConfig(client_, config_));
  SKEP_RETURN_IF_ERROR(ReleaseLostEntries(client_, worker_, clock_.Now() - config_.txn_timeout));
  next_recovery_ = clock_.MonoNow() + config_.txn_timeout / 4;
  return absl::OkStatus();
}

// No value: the request needed no worker.
MetastoreQueue::ClaimResult MetastoreQueue::Prepare() {
  hive::CompactionInfoStruct& info = held_->info;
  SKEP_ASSIGN_OR_RETURN(Target target, ResolveRequest(client_, config_, info));
  SKEP_ASSIGN_OR_RETURN(const std::string run_as, RunAsUser(fs_, config_, target.directory));
  info.__set_runas(run_as);
  SKEP_RETURN_IF_ERROR(OpenAndLock());
  // It could be altered until it was locked.
  SKEP_ASSIGN_OR_RETURN(target, ResolveRequest(client_, config_, info));

  SKEP_ASSIGN_OR_RETURN(state::ClaimedCompaction claimed,
                        MakeClaim(client_, info, target, held_->txn));
  const WriteId highest = claimed.row.highest_write_id;
  info.__set_highestWriteId(highest.value());
  SKEP_RETURN_IF_ERROR(client_.UpdateCompactorState(info, held_->txn));
  if (target.IsPartitionedTable()) {  // asks the cleaner to remove aborted writes (W-9)
    SKEP_RETURN_IF_ERROR(Commit(highest));
    return std::nullopt;
  }
  return claimed;
}

absl::Status MetastoreQueue::OpenAndLock() {
  const hive::CompactionInfoStruct& info = held_->info;
  const bool rebalance = info.type == hive::CompactionType::REBALANCE;
  hive::OpenTxnRequest open;
  open.__set_num_txns(1);
  open.__set_user(info.runas);
  open.__set_hostname(host_);
  open.__set_agentInfo(worker_);
  open.__set_txn_type(rebalance ? hive::TxnType::REBALANCE_COMPACTION : hive::TxnType::COMPACTION);
  SKEP_ASSIGN_OR_RETURN(held_->txn, client_.OpenTxn(open));
  SKEP_ASSIGN_OR_RETURN(const bool locked, TryLock(client_, info, open, held_->txn));
  if (locked) return absl::OkStatus();
  return MakeError(ErrorReason::kOperationNotAllowed,
                   "another transaction holds a conflicting lock; see SHOW LOCKS, and request the "
                   "compaction again when it has ended");
}

absl::Status MetastoreQueue::CheckHeld(CompactionId id) const {
  if (held_ && held_->info.id == id.value()) return absl::OkStatus();
  return MakeError(ErrorReason::kNoSuchCompaction,
                   fmt::format("this worker does not hold compaction {}", id.value()));
}

absl::Status MetastoreQueue::Renew() {
  SKEP_RETURN_IF_ERROR(LostIfEnded(client_.Heartbeat(held_->txn)));
  SKEP_ASSIGN_OR_RETURN(const auto entry, client_.FindCompaction(held_->info.id));
  held_->next_heartbeat = clock_.MonoNow() + config_.HeartbeatInterval();
  return CheckEntry(entry, worker_, held_->txn);
}

absl::Status MetastoreQueue::MarkCompacted(WriteId highest) {
  hive::CompactionInfoStruct& info = held_->info;
  if (held_->mark_sent) {
    SKEP_ASSIGN_OR_RETURN(const auto entry, client_.FindCompaction(info.id));
    if (entry && entry->state == hive::kStateReady && entry->txnId == held_->txn.value()) {
      return absl::OkStatus();
    }
  }
  SKEP_RETURN_IF_ERROR(Renew());
  if (highest.value() != info.highestWriteId) {  // OUT-15
    hive::CompactionInfoStruct narrowed = info;
    narrowed.__set_highestWriteId(highest.value());
    SKEP_RETURN_IF_ERROR(client_.UpdateCompactorState(narrowed, held_->txn));
    info = std::move(narrowed);
  }
  held_->mark_sent = true;
  absl::Status status = client_.MarkCompacted(info);
  // That is also the answer if the table has just been dropped.
  if (ReasonOf(status) == ErrorReason::kMetastoreFailed) SKEP_RETURN_IF_ERROR(Renew());
  return status;
}

// Can be repeated after an error.
absl::Status MetastoreQueue::Commit(WriteId highest) {
  if (!held_->marked) SKEP_RETURN_IF_ERROR(MarkCompacted(highest));
  held_->marked = true;
  const absl::Status status = client_.Commit(held_->txn);
  held_->aborted = ReasonOf(status) == ErrorReason::kTxnAborted;
  if (status.ok()) held_.reset();
  return LostIfEnded(status);
}

absl::Status MetastoreQueue::Finish(CompactionState state,
                                    const std::string& message,
                                    bool nothing_to_do) {
  const Held& held = *held_;
  if (!held.txn.is_none()) {
    // The metastore remembers an aborted compaction until the table is next cleaned.
    const bool committed = nothing_to_do && client_.Commit(held.txn).ok();
    if (!committed) SKEP_RETURN_IF_ERROR(client_.Abort(held.txn));
  }
  SKEP_ASSIGN_OR_RETURN(const auto entry, client_.FindCompaction(held.info.id));
  const bool working = entry && entry->state == hive::kStateWorking && entry->workerid == worker_;
  const bool uncommitted = entry && entry->state == hive::kStateReady && held.aborted &&
                           entry->txnId == held.txn.value();
  if (uncommitted || (working && state == CompactionState::kFailed)) {
    SKEP_RETURN_IF_ERROR(client_.MarkFailed(held.info, message));
  } else if (working) {
    SKEP_RETURN_IF_ERROR(client_.MarkRefused(held.info, message));
    // An entry cannot be put back. A refusal, unlike a failure, does not hold up Hive's initiator.
    if (state == CompactionState::kInitiated) {
      SKEP_RETURN_IF_ERROR(Enqueue(client_, held.info, entry->initiatorId, message));
    }
  }
  held_.reset();
  return absl::OkStatus();
}

}  // namespace skep::metastore
