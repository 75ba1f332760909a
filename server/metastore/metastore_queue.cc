#include "server/metastore/metastore_queue.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include <absl/time/time.h>
#include <fmt/format.h>

#include "server/duties/claim_watch.h"
#include "server/duties/table_facts.h"
#include "server/metastore/recovery.h"
#include "server/metastore/requests.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/user_name.h"
#include "storage/model/errors.h"

namespace skep::metastore {
namespace {

constexpr std::chrono::milliseconds kDefaultTxnTimeout = std::chrono::seconds(300);
// Also how long a cancelled compaction may keep running.
constexpr std::chrono::milliseconds kMaxHeartbeatInterval = std::chrono::seconds(10);
constexpr int kMaxRefusalsPerClaim = 64;

std::chrono::milliseconds ParseTimeout(const std::string& text) {
  absl::Duration timeout;
  if (!absl::ParseDuration(text, &timeout) && !absl::ParseDuration(text + "s", &timeout)) {
    return kDefaultTxnTimeout;
  }
  return absl::ToChronoMilliseconds(timeout);
}

absl::Status LostIfEnded(const absl::Status& status) {
  const ErrorReason reason = ReasonOf(status);
  if (reason != ErrorReason::kTxnAborted && reason != ErrorReason::kNoSuchTxn) return status;
  return MakeError(ErrorReason::kOperationNotAllowed,
                   "the compaction's transaction was aborted: " + MessageOf(status));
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

state::ClaimedCompaction ClaimOf(const hive::CompactionInfoStruct& info, const Target& target) {
  state::ClaimedCompaction claimed{.table = target.table};
  claimed.row.id = CompactionId(info.id);
  claimed.row.name = target.table.name;
  claimed.row.type = TypeOf(info.type);
  claimed.row.highest_write_id = WriteId(info.highestWriteId);
  if (claimed.row.type == CompactionType::kRebalance) claimed.row.buckets = info.numberOfBuckets;
  if (PartitionDirectory(target.table.location, target.partition) == target.directory) {
    claimed.row.partition = target.partition;
  } else {  // a partition with a location of its own is compacted like a table
    claimed.table.location = target.directory;
  }
  return claimed;
}

}  // namespace

MetastoreQueue::MetastoreQueue(const hive::ConnectionOptions& connection,
                               std::string host,
                               Clock& clock,
                               fs::FileSystem& fs)
    : host_(std::move(host)),
      clock_(clock),
      fs_(fs),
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
  if (held_ || clock_.MonoNow() >= next_recovery_) SKEP_RETURN_IF_ERROR(Recover());
  hive::FindNextCompactRequest request;
  request.__set_workerId(worker_);
  request.__set_workerVersion(config_.version);  // any other version raises a warning in Hive
  if (!command.pool.empty() && command.pool != "default") request.__set_poolName(command.pool);
  for (int i = 0; i < kMaxRefusalsPerClaim; ++i) {
    SKEP_ASSIGN_OR_RETURN(const auto info, client_.ClaimCompaction(request));
    if (!info) break;
    held_ = Held{.info = *info};
    ClaimResult claimed = Prepare();
    if (claimed.ok() && !claimed->has_value()) continue;
    if (claimed.ok() || absl::IsUnavailable(claimed.status())) return claimed;
    const ErrorReason reason = ReasonOf(claimed.status());
    const bool refused =
        reason == ErrorReason::kNotSupported || reason == ErrorReason::kNoSuchTable;
    const std::string message = MessageOf(claimed.status());
    Log(refused ? LogLevel::kInfo : LogLevel::kWarn,
        refused ? "compaction.refused" : "compaction.failed",
        {{"compaction_id", info->id},
         {"table", ObjectName({info->dbname, info->tablename}, info->partitionname)},
         {"reason", message}});
    SKEP_RETURN_IF_ERROR(
        Finish(refused ? CompactionState::kRefused : CompactionState::kFailed, message, false));
  }
  return std::nullopt;
}

absl::Status MetastoreQueue::Recover() {
  if (held_ && !held_->txn.is_none()) SKEP_RETURN_IF_ERROR(client_.Abort(held_->txn));
  held_.reset();
  SKEP_RETURN_IF_ERROR(ReadConfig());
  SKEP_RETURN_IF_ERROR(ReleaseLostEntries(client_, worker_, clock_.Now() - config_.txn_timeout));
  next_recovery_ = clock_.MonoNow() + config_.txn_timeout / 4;
  return absl::OkStatus();
}

absl::Status MetastoreQueue::ReadConfig() {
  Config config;
  SKEP_ASSIGN_OR_RETURN(config.version, client_.Version());
  SKEP_ASSIGN_OR_RETURN(const auto timeout, client_.ConfigValue("metastore.txn.timeout", ""));
  config.txn_timeout = ParseTimeout(timeout);
  SKEP_ASSIGN_OR_RETURN(config.run_as, client_.ConfigValue("metastore.compactor.run.as.user", ""));
  SKEP_ASSIGN_OR_RETURN(const auto insert_only,
                        client_.ConfigValue("hive.compactor.compact.insert.only", "true"));
  config.compacts_insert_only = !AsciiEqualsIgnoreCase(insert_only, "false");
  if (config.version != config_.version) {
    Log(LogLevel::kInfo,
        "metastore.connected",
        {{"version", config.version}, {"txn_timeout_ms", config.txn_timeout.count()}});
  }
  config_ = std::move(config);
  return absl::OkStatus();
}

absl::StatusOr<Target> MetastoreQueue::Resolve() {
  const hive::CompactionInfoStruct& info = held_->info;
  SKEP_ASSIGN_OR_RETURN(Target target,
                        FindTarget(client_, {info.dbname, info.tablename}, info.partitionname));
  SKEP_RETURN_IF_ERROR(CheckCompactable(target, info));
  if (target.table.kind == TableKind::kInsertOnly && !config_.compacts_insert_only) {
    return MakeError(ErrorReason::kOperationNotAllowed,
                     "the table is insert-only, and hive.compactor.compact.insert.only is false");
  }
  SKEP_ASSIGN_OR_RETURN(const Properties overrides, ParseRequestProperties(info.properties));
  constexpr std::string_view kTableProperty = "tblprops.";
  for (const auto& [key, value] : overrides) {
    if (key.starts_with("tblprops.orc.")) {
      target.table.properties[key.substr(kTableProperty.size())] = value;
    }
  }
  return target;
}

// Hive's cleaner deletes as this user.
absl::StatusOr<std::string> MetastoreQueue::RunAsUser(const std::string& directory) {
  if (!config_.run_as.empty()) return config_.run_as;
  absl::StatusOr<std::string> owner = fs_.Owner(directory);
  if (owner.ok()) return owner;
  // The merge reports a missing directory.
  if (absl::IsUnimplemented(owner.status()) || absl::IsNotFound(owner.status())) {
    return UserName(::geteuid());
  }
  // Not UNAVAILABLE, which would mean that the metastore is.
  return MakeError(ErrorReason::kOperationNotAllowed,
                   "cannot find the directory's owner: " + MessageOf(owner.status()));
}

// No value: the request needed no worker.
MetastoreQueue::ClaimResult MetastoreQueue::Prepare() {
  hive::CompactionInfoStruct& info = held_->info;
  SKEP_ASSIGN_OR_RETURN(Target target, Resolve());
  SKEP_ASSIGN_OR_RETURN(const std::string run_as, RunAsUser(target.directory));
  info.__set_runas(run_as);
  SKEP_RETURN_IF_ERROR(OpenAndLock());
  SKEP_ASSIGN_OR_RETURN(target, Resolve());  // it could be altered until it was locked

  SKEP_ASSIGN_OR_RETURN(TxnSnapshot txns, client_.GetTxns());
  txns.own = held_->txn;
  txns.ids.CutAt(txns.own.value());
  SKEP_ASSIGN_OR_RETURN(const WriteIdSnapshot ids, client_.GetWriteIds(target.table.name, txns));
  const WriteId highest(ids.ForCompactor().ids.high);
  info.__set_highestWriteId(highest.value());
  SKEP_RETURN_IF_ERROR(client_.UpdateCompactorState(info, held_->txn));
  if (target.IsPartitionedTable()) {  // asks the cleaner to remove aborted writes (W-9)
    SKEP_RETURN_IF_ERROR(Commit(highest));
    return std::nullopt;
  }
  state::ClaimedCompaction claimed = ClaimOf(info, target);
  claimed.row.txn = held_->txn;
  claimed.write_ids = ids;
  claimed.txns = std::move(txns);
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

  hive::LockComponent component;
  component.__set_type(rebalance ? hive::LockType::EXCL_WRITE : hive::LockType::SHARED_READ);
  component.__set_operationType(rebalance ? hive::DataOperationType::UPDATE
                                          : hive::DataOperationType::SELECT);
  component.__set_level(info.partitionname.empty() ? hive::LockLevel::TABLE
                                                   : hive::LockLevel::PARTITION);
  component.__set_dbname(info.dbname);
  component.__set_tablename(info.tablename);
  if (!info.partitionname.empty()) component.__set_partitionname(info.partitionname);
  component.__set_isTransactional(true);
  hive::LockRequest request;
  request.__set_component({component});
  request.__set_txnid(held_->txn.value());
  request.__set_user(info.runas);
  request.__set_hostname(host_);
  request.__set_agentInfo(worker_);
  SKEP_ASSIGN_OR_RETURN(const hive::LockResponse lock, client_.Lock(request));
  if (lock.state == hive::LockState::ACQUIRED) return absl::OkStatus();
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
  held_->next_heartbeat =
      clock_.MonoNow() + std::min(config_.txn_timeout / 4, kMaxHeartbeatInterval);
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
      SKEP_RETURN_IF_ERROR(Enqueue(client_, held.info, worker_, message));
    }
  }
  held_.reset();
  return absl::OkStatus();
}

}  // namespace skep::metastore
