#include <deque>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "proto/wire/base_wire.h"
#include "proto/wire/compaction_wire.h"
#include "proto/wire/enums_wire.h"
#include "proto/wire/lock_wire.h"
#include "server/duties/warehouse_roots.h"
#include "server/monitor/health.h"
#include "server/rpc/commands/compaction_commands.h"
#include "server/rpc/commands/lock_commands.h"
#include "server/rpc/commands/txn_commands.h"
#include "server/rpc/methods/failover_methods.h"
#include "server/rpc/methods/root_methods.h"
#include "server/rpc/services.h"
#include "server/rpc/ticket.h"
#include "server/rpc/unary.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/root_markers.h"
#include "storage/model/errors.h"

#include "proto/skep/v1/admin_service.pb.h"

namespace skep::rpc {
namespace {

// How far a chain of waiters is followed.
constexpr int kMaxLevel = 10;
constexpr int kMaxSteps = 200;

void AddArchiveStatus(const meta::ArchiveStatus& status, v1::GetStatusResponse* response) {
  if (status.last_backup != Timestamp())
    wire::ToProto(status.last_backup, response->mutable_last_backup_time());
  if (!status.enabled) return;
  v1::Archive* archive = response->mutable_archive();
  archive->set_commit_seq(status.seq.value());
  wire::ToProto(status.lag, archive->mutable_lag());
  archive->set_error(wire::WireText(MessageOf(status.error)));
}

absl::Status GetStatus(const Dependencies& d,
                       const v1::GetStatusRequest&,
                       Context& context,
                       v1::GetStatusResponse* response) {
  AddFailoverStatus(d, response);
  AddRootStatus(d, context.state, response);
  if (d.archive != nullptr) AddArchiveStatus(d.archive->status(), response);
  const ServerFacts& facts = d.facts;
  response->set_version(facts.version);
  wire::ToProto(facts.start_time, response->mutable_start_time());
  wire::ToProto(context.now.wall, response->mutable_now_time());
  response->set_store_path(facts.store_path);
  for (const std::string& root : facts.warehouse_roots) response->add_warehouse_roots(root);
  for (const std::string& endpoint : facts.endpoints) response->add_endpoints(endpoint);
  response->set_local_directory(wire::WireText(facts.local.directory));
  response->set_copy_id(facts.local.copy_id);
  response->set_thrift_uri(facts.thrift_uri);
  const state::State::Totals totals = context.state.Summary(context.now);
  response->set_commit_seq(totals.seq.value());
  response->set_open_transaction_count(totals.open_txns);
  response->set_table_count(totals.tables);
  response->set_held_lock_count(totals.locks_held);
  response->set_waiting_lock_count(totals.locks_waiting);
  response->set_initiated_compaction_count(totals.queued);
  response->set_working_compaction_count(totals.working);
  response->set_ready_for_cleaning_count(totals.to_clean);
  if (totals.oldest_open)
    wire::ToProto(*totals.oldest_open, response->mutable_oldest_open_transaction());
  wire::ToProto(facts.txn_timeout, response->mutable_txn_timeout());
  response->set_draining(facts.draining);
  response->mutable_duties()->set_initiator(facts.initiator);
  response->mutable_duties()->set_workers(facts.workers);
  response->mutable_duties()->set_cleaner(facts.cleaner);
  response->mutable_duties()->set_active_workers(totals.active_workers);
  for (const TableName& table : context.state.files().SuspendedTables()) {
    if (response->suspended_tables_size() < 100) response->add_suspended_tables(table.ToString());
  }
  response->set_restore_report_path(facts.restore_report);
  response->set_pending_purge_count(context.state.trash().PendingPurges());
  response->set_reload_failed(facts.reload_failed);
  if (facts.certificate_expiry)
    wire::ToProto(*facts.certificate_expiry, response->mutable_certificate_expiry_time());
  response->set_store_full(!context.call.core.HasRoom());
  const meta::MetaStore::Lag lag = context.call.core.StoreLag();
  response->set_log_backlog_bytes(lag.bytes);
  response->set_log_backlog_limit_bytes(lag.limit);
  if (!lag.cause.ok()) {
    response->set_log_backlog_cause(MessageOf(lag.cause));
    wire::ToProto(lag.since, response->mutable_log_backlog_since_time());
  }
  return absl::OkStatus();
}

absl::Status ReportHealth(const Dependencies& d,
                          const v1::CheckHealthRequest&,
                          Context& context,
                          v1::CheckHealthResponse* response) {
  if (!d.overview) return MakeError(ErrorReason::kNotSupported, "this server has no health checks");
  for (const auto& finding : monitor::CheckHealth(d.overview(context.state, context.now))) {
    v1::CheckHealthResponse::Finding& out = *response->add_findings();
    out.set_check(std::string(finding.check));
    out.set_area(std::string(finding.area));
    out.set_table(finding.table);
    out.set_problem(wire::WireText(finding.problem));
    out.set_remedy(wire::WireText(finding.Remedy()));
    out.set_severity(std::string(monitor::SeverityName(finding.severity)));
    out.set_command(wire::WireText(finding.command));
  }
  return absl::OkStatus();
}

void AddStep(int level,
             LockId waiting,
             const state::Blocker& blocker,
             v1::ExplainLockResponse* response) {
  auto* step = response->add_steps();
  step->set_level(level);
  step->set_waiting_lock_id(waiting.value());
  wire::ToProto(blocker, step->mutable_blocker());
  step->set_queue_position(blocker.position);
  if (blocker.last_heartbeat) {
    wire::ToProto(*blocker.last_heartbeat, step->mutable_last_heartbeat_time());
  }
}

// Breadth first from the request: who blocks it, who blocks those, …
absl::Status FollowBlockers(LockId lock, Context& context, v1::ExplainLockResponse* response) {
  std::deque<std::pair<LockId, int>> open{{lock, 1}};
  std::set<LockId> seen{lock};
  while (!open.empty() && response->steps_size() < kMaxSteps) {
    const auto [waiting, level] = open.front();
    open.pop_front();
    const absl::StatusOr<state::LockAnswer> answer =
        context.state.ExplainLock(waiting, context.now);
    if (!answer.ok()) {
      if (waiting == lock) return answer.status();
      continue;
    }
    if (waiting == lock) {
      response->set_queue_position(answer->position);
      response->set_summary(answer->state == LockState::kAcquired
                                ? fmt::format("lock {} is held", lock.value())
                            : answer->blocked_by.empty()
                                ? fmt::format("lock {} waits", lock.value())
                                : fmt::format("lock {} waits: {}", lock.value(), answer->reason));
    }
    for (const state::Blocker& blocker : answer->blocked_by) {
      AddStep(level, waiting, blocker, response);
      const bool waits_too = blocker.state == LockState::kWaiting && level < kMaxLevel;
      if (waits_too && seen.insert(blocker.lock).second) open.emplace_back(blocker.lock, level + 1);
    }
  }
  return absl::OkStatus();
}

// Who would go on if the request were released: those that it blocks directly.
void AddWaiters(const LockRow& held, Context& context, v1::ExplainLockResponse* response) {
  state::ListLocks query;
  query.resource = held.resource;
  query.waiting_only = true;
  query.limit = kMaxSteps;
  std::set<LockId> waiters;
  for (const LockRow& row : context.state.Locks(query)) {
    const absl::StatusOr<state::LockAnswer> answer =
        context.state.ExplainLock(row.lock, context.now);
    if (!answer.ok()) continue;
    for (const state::Blocker& blocker : answer->blocked_by) {
      if (blocker.lock == held.lock) waiters.insert(row.lock);
    }
  }
  for (const int64_t known : response->waiting_lock_ids()) waiters.erase(LockId(known));
  for (const LockId waiter : waiters) response->add_waiting_lock_ids(waiter.value());
}

absl::Status ExplainLock(const v1::ExplainLockRequest& request,
                         Context& context,
                         v1::ExplainLockResponse* response) {
  SKEP_RETURN_IF_ERROR(wire::CheckId("lock_id", request.lock_id()));
  const LockId lock(request.lock_id());
  SKEP_RETURN_IF_ERROR(FollowBlockers(lock, context, response));
  state::ListLocks query;
  query.after = LockId(lock.value() - 1);
  query.limit = 1;  // requests are not split: all components of the one
  for (const LockRow& row : context.state.Locks(query)) {
    if (row.lock != lock) continue;
    wire::ToProto(row, response->add_locks());
    if (row.state == LockState::kAcquired) AddWaiters(row, context, response);
  }
  return absl::OkStatus();
}

absl::Status SeedTransactionIds(const v1::SeedTransactionIdsRequest& request,
                                Context& context,
                                v1::SeedTransactionIdsResponse*) {
  SKEP_RETURN_IF_ERROR(wire::CheckId("first_txn_id", request.first_txn_id()));
  return context.state.SeedTxnIds(TxnId(request.first_txn_id()), context.now, context.unit);
}

v1::ExplainCleanerResponse CleanerResponse(const std::vector<duties::CleanerEntry>& entries) {
  v1::ExplainCleanerResponse response;
  for (const duties::CleanerEntry& entry : entries) {
    auto* out = response.add_entries();
    wire::ToProto(entry.task.row, out->mutable_compaction());
    for (const std::string& directory : entry.directories)
      out->add_directories(wire::WireText(directory));
    for (const state::Pin& pin : entry.task.pinned_by) wire::ToProto(pin, out->add_pins());
    out->set_summary(wire::WireText(entry.summary));
  }
  return response;
}

absl::Status ExplainCleaner(const Dependencies& d,
                            const v1::ExplainCleanerRequest& request,
                            Context& context,
                            v1::ExplainCleanerResponse*) {
  std::optional<TableName> table;
  if (request.has_table()) {
    SKEP_ASSIGN_OR_RETURN(table, wire::FromProto(request.table(), "table"));
  }
  d.directories.ExplainCleaner(std::move(table), context.DeferResult(d.port, CleanerResponse));
  return absl::OkStatus();
}

v1::ExplainCompactionResponse DecisionsResponse(
    const std::vector<duties::CompactionEntry>& decisions) {
  v1::ExplainCompactionResponse response;
  for (const duties::CompactionEntry& decision : decisions) {
    auto* out = response.add_entries();
    out->set_partition(decision.partition);
    const duties::Outlook& outlook = decision.outlook;
    if (outlook.decision.type) out->set_decision(wire::ToProto(*outlook.decision.type));
    out->set_reason(wire::WireText(outlook.decision.reason));
    out->set_base_bytes(outlook.facts.base_bytes);
    out->set_delta_bytes(outlook.facts.delta_bytes);
    out->set_delta_count(outlook.facts.delta_count);
    out->set_delta_count_threshold(outlook.thresholds.delta_num);
    out->set_delta_size_threshold(outlook.thresholds.delta_pct);
    out->set_blocked_by(decision.blocked_by);
    if (decision.latest) wire::ToProto(*decision.latest, out->mutable_latest());
  }
  return response;
}

absl::Status ExplainCompaction(const Dependencies& d,
                               const v1::ExplainCompactionRequest& request,
                               Context& context,
                               v1::ExplainCompactionResponse*) {
  SKEP_ASSIGN_OR_RETURN(TableName table, wire::FromProto(request.table(), "table"));
  SKEP_ASSIGN_OR_RETURN(std::string partition,
                        wire::PartitionFromProto(request.partition(), "partition"));
  d.directories.ExplainCompactions(
      std::move(table), std::move(partition), context.DeferResult(d.port, DecisionsResponse));
  return absl::OkStatus();
}

absl::Status CreateBackup(const Dependencies& d,
                          const v1::CreateBackupRequest&,
                          Context& context,
                          v1::CreateBackupResponse*) {
  if (d.archive == nullptr)
    return MakeError(ErrorReason::kNotSupported, "this store has no backups");
  // Its backups would push out those of the store that was lost.
  for (const auto& root : d.roots ? d.roots->Statuses() : std::vector<duties::RootStatus>()) {
    if (fs::IsForeignRoot(root.problem)) return root.problem;
  }
  const std::string place = fs::JoinPath(d.archive->status().directory, "NAME.backup");
  SKEP_RETURN_IF_ERROR(Annotate(context.state.locations().CheckUse(place, PlaceUse::kOutput),
                                "change backup.directory"));
  // A backup copies the tables, and would lack what is only in the log.
  SKEP_RETURN_IF_ERROR(Annotate(context.call.core.StoreLag().cause,
                                "no backup is possible while the store's tables are behind"));
  d.pool.Post([&d, ticket = context.Defer(d.port)]() mutable {
    const absl::StatusOr<meta::Backup> backup = d.archive->BackUp();
    if (!backup.ok()) return ticket.Refuse(backup.status());
    v1::CreateBackupResponse response;
    response.set_path(backup->path);
    response.set_size_bytes(backup->bytes);
    ticket.Reply(std::move(response));
  });
  return absl::OkStatus();
}

}  // namespace

loop::Service MakeAdminService(const Dependencies& d) {
  const MethodOptions for_operator{.call_class = loop::CallClass::kOperator};
  loop::Service service{"skep.v1.AdminService", {}};
  AddMethod(service, "GetStatus", GetStatus, d, for_operator);
  AddMethod(service, "CheckHealth", ReportHealth, d, for_operator);
  AddMethod(service, "SeedTransactionIds", SeedTransactionIds);
  AddMethod(service, "ExplainLock", ExplainLock, for_operator);
  AddMethod(service, "ExplainCleaner", ExplainCleaner, d);
  AddMethod(service, "ExplainCompaction", ExplainCompaction, d);
  AddMethod(service, "CreateBackup", CreateBackup, d);
  AddFailoverMethods(d, service);
  AddRootMethods(d, service);
  AddMoveMethods(d, service);
  AddSpaceMethods(d, service);
  AddDaemonMethods(d, service);
  return service;
}

}  // namespace skep::rpc
