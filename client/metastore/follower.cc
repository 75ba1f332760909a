#include "client/metastore/follower.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "client/metastore/fence.h"
#include "client/session/session_impl.h"
#include "proto/wire/base_wire.h"
#include "skep/errors.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"
#include "storage/model/properties/ownership.h"

namespace skep::client {
namespace {

// A table that the server refuses is skipped, so that it does not hold up the others.
absl::Status CommitFollowPlan(const FollowContext& context, FollowPlan& plan) {
  while (!plan.changes.empty()) {
    absl::Status status = ReplicaCommitter(context.session, context.txn).Commit(plan.changes);
    const auto name = ParseTableName(MetadataOf(status)[kRefusedReplicaKey]);
    if (!name.ok() || !HiveSnapshot::IsUnfollowable(status)) return status;
    const auto change = std::ranges::find_if(plan.changes, [&](const v1::ReplicaChange& one) {
      return one.definition().name().database() == name->database &&
             one.definition().name().table() == name->table;
    });
    if (change == plan.changes.end()) return status;
    change->set_kind(v1::ReplicaChange::KIND_DROP);
    change->clear_definition();
    change->clear_partitions();
    if (change->table_id() == 0) plan.changes.erase(change);
    ReplicatedTable& entry = *std::ranges::find(plan.report, *name, &ReplicatedTable::name);
    entry.outcome = ReplicatedTable::Outcome::kSkipped;
    entry.reason = context.listed[*name].refusal = MessageOf(status);
  }
  return absl::OkStatus();
}

}  // namespace

MetastoreFollower::MetastoreFollower(Session& session,
                                     fs::FileSystem& fs,
                                     const hive::ConnectionOptions& connection,
                                     ReplicationOptions options)
    : session_(session),
      fs_(fs),
      address_(connection.uris),
      options_(std::move(options)),
      metastore_(connection),
      hold_(session, metastore_, options_.tables) {}

// Nothing else shows that an external table's partition has moved, or that Hive 3 has truncated a
// partition. Reading them all would take too long, so the tables take turns.
absl::Status MetastoreFollower::ForgetAlteredPartitions(HiveSnapshot& hive) {
  constexpr int64_t kPartitionsPerRound = 500;
  constexpr int64_t kCostOfTable = 20;
  SKEP_ASSIGN_OR_RETURN(const bool is_hive3, IsHive3(metastore_));
  credit_ += kPartitionsPerRound;
  for (auto it = hive.tables().lower_bound(next_turn_); it != hive.tables().end(); ++it) {
    const auto& [name, table] = *it;
    ListedTable& listed = listed_[name];
    if (table.partition_names.empty() || listed.digest != table.digest ||
        (IsTransactional(table.catalog.row.kind) && !is_hive3 && listed.refusal.empty()))
      continue;
    next_turn_ = name;
    const int64_t cost = kCostOfTable + std::ssize(table.partition_names);
    if (cost > credit_) return absl::OkStatus();
    credit_ -= cost;
    const absl::StatusOr<HivePartitions> now = hive.ReadPartitions(table);
    if (!now.ok() || now->digest != listed.partitions) listed = {};
  }
  next_turn_ = {};
  credit_ = 0;
  return absl::OkStatus();
}

// Once the daemon knows of their files, it refuses the engines that would read them.
bool MetastoreFollower::HasForeignFiles(const TableName& name) {
  v1::CheckFilesRequest check;
  wire::ToProto(name, check.mutable_table());
  const auto checked = session_.impl().Call(std::move(check));
  if (ReasonOf(checked.status()) == ErrorReason::kNoSuchTable) return false;
  if (!checked.ok() || !checked->problems().empty()) return true;
  v1::ListForeignWritesRequest list;  // which also looks into new partitions
  wire::ToProto(name, list.mutable_table());
  const auto listed = session_.impl().Call(std::move(list));
  return !listed.ok() || !listed->writes().empty();
}

// The round reports them until they have ended, and `repair` has dealt with their files.
absl::Status MetastoreFollower::AnswerLateWrites(HiveSnapshot& hive) {
  std::optional<std::vector<TableInfo>> all;
  for (const auto& [name, table] : hive.tables()) {
    if (!table.is_sealed || table.FindLateWrite().empty()) continue;
    if (settled_[name] != table.digest) {
      if (!all) {
        SKEP_ASSIGN_OR_RETURN(all, ListTablesAndViews(session_, ""));
      }
      const auto own = std::ranges::find(*all, table.fenced_table, &TableInfo::id);
      if (own != all->end()) hive.Change(name).name_in_skep = own->name;
      if (HasForeignFiles(table.name_in_skep) || !table.write_ids.ids.open.empty()) continue;
      settled_[name] = table.digest;
      // Hive's cleaner cannot finish with an abort, which would then stay in every snapshot. But
      // only Hive's list tells whether files that are left are an aborted write's.
      if (!table.write_ids.ids.aborted.empty() && !options_.dry_run)
        metastore_.ForgetAbortedWrites(name).IgnoreError();
    }
    hive.Change(name).fenced_write_id.reset();
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<ReplicatedTable>> MetastoreFollower::Attempt() {
  const HiveSnapshot::Poll poll = [this] {
    hold_.Poll();
    return options_.poll();
  };
  // The lock comes first, so that no replica is newer than the snapshot.
  SKEP_ASSIGN_OR_RETURN(
      const auto txn, BeginReplication(session_, options_.tables, options_.lock, options_.on_wait));
  const MonoTime began = session_.impl().clock().MonoNow();
  if (!options_.dry_run) SKEP_RETURN_IF_ERROR(hold_.BeginRound());
  HiveSnapshot hive(metastore_, poll);
  SKEP_RETURN_IF_ERROR(hive.Take(options_.tables));
  if (metastore_.is_hive2()) {
    return MakeError(ErrorReason::kNotSupported,
                     "Hive 2's tables cannot be followed; stop their writers, and use `skepctl "
                     "import --metastore`");
  }
  if (!options_.dry_run) hold_.HoldWriteIds(hive);
  SKEP_RETURN_IF_ERROR(AnswerLateWrites(hive));
  return Follow(*txn, hive, began);
}

absl::StatusOr<std::vector<ReplicatedTable>> MetastoreFollower::Follow(Transaction& txn,
                                                                       HiveSnapshot& hive,
                                                                       MonoTime began) {
  const bool lists_all = !listed_all_ || began - *listed_all_ >= std::chrono::hours(1);
  if (lists_all) listed_.clear();
  SKEP_RETURN_IF_ERROR(ForgetAlteredPartitions(hive));
  SKEP_ASSIGN_OR_RETURN(const std::string fence_name, FenceNameOf(session_));
  std::map<TableName, ListedTable> listed = listed_;
  const FollowContext context{session_, txn, fs_, hive, address_, fence_name, listed};
  SKEP_ASSIGN_OR_RETURN(FollowPlan plan, PlanToFollow(context, options_.tables));
  std::vector<TableName> known;
  for (const ReplicatedTable& table : plan.report) known.push_back(table.name);
  if (const auto text = options_.tables.FindUnmatched(known); text && !listed_all_) {
    return MakeError(ErrorReason::kNoSuchTable,
                     *text + " names no table of the metastore; see SHOW TABLES in Hive",
                     {{"table", *text}});
  }
  if (!options_.dry_run) SKEP_RETURN_IF_ERROR(CommitFollowPlan(context, plan));
  txn.Commit().IgnoreError();  // if it is still open, it has held only the lock
  if (options_.dry_run) return std::move(plan.report);
  listed_ = std::move(listed);
  if (lists_all) listed_all_ = began;
  NoteRound(session_, kFollowedStore, options_.tables, began);
  hold_.FinishRound().IgnoreError();  // the former hold then lasts until the next round
  return std::move(plan.report);
}

absl::StatusOr<std::vector<ReplicatedTable>> MetastoreFollower::RunRound() {
  constexpr int kMostAttempts = 5;
  for (int attempt = 1;; ++attempt) {
    auto report = Attempt();
    if (attempt == kMostAttempts || !IsWorthANewTransaction(report.status())) return report;
    session_.impl().clock().SleepFor(attempt * std::chrono::milliseconds(100));
    SKEP_RETURN_IF_ERROR(options_.poll());
  }
}

}  // namespace skep::client
