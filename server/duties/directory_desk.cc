#include "server/duties/directory_desk.h"

#include "server/duties/ask.h"
#include "server/duties/checks/content_audit.h"
#include "server/duties/worker.h"
#include "server/state/catalog/registry.h"
#include "storage/base/status_macros.h"
#include "storage/model/properties/ownership.h"
#include "storage/table/source_errors.h"

namespace skep::duties {
namespace {

constexpr int64_t kMaxCleanerEntries = 1'000;

// What was given up is the next one's, which cleans everything up to its own highest write id.
bool IsCleanedByLater(const state::State& state, const CompactionRow& row) {
  if (row.state == CompactionState::kReadyForCleaning) return false;
  state::ListCompactions later;
  later.table = row.name;
  later.partition = row.partition;
  later.states = {CompactionState::kReadyForCleaning, CompactionState::kSucceeded};
  later.after = row.id;
  later.limit = 1;
  return !state.compactions().List(later).empty();
}

std::vector<state::CleanTask> CleanTasks(const state::State& state,
                                         const std::optional<TableName>& table,
                                         state::Now now) {
  std::vector<state::CleanTask> tasks;
  // Those that wait, and those whose cleaning was given up.
  state::ListCompactions wanted;
  wanted.table = table;
  wanted.states = {CompactionState::kReadyForCleaning, CompactionState::kFailed};
  wanted.limit = kMaxCleanerEntries;
  for (const CompactionRow& row : state.compactions().List(wanted)) {
    // A failed one that was never published leaves nothing; one that this very unit publishes is
    // not explained yet.
    absl::StatusOr<state::CleanTask> task = state.compactions().ExplainClean(row.id, now);
    if (task.ok() && !IsCleanedByLater(state, row)) tasks.push_back(*std::move(task));
  }
  return tasks;
}

absl::StatusOr<state::PlannedCompaction> DryRun(fs::FileSystem& fs,
                                                const state::ClaimedCompaction& claim) {
  compact::CompactionRequest job = JobOf(fs, claim);
  absl::StatusOr<compact::Plan> attempt = compact::PlanCompaction(fs, job);
  if (compact::NeedsWriteId(attempt.status()) &&
      ++job.write_ids.ids.high == claim.table.next_write_id.value()) {
    attempt = compact::PlanCompaction(fs, job);  // with the id that State::Finish would commit
  }
  SKEP_ASSIGN_OR_RETURN(const compact::Plan plan, std::move(attempt));
  state::PlannedCompaction planned{.type = plan.type,
                                   .nothing_to_do = plan.outcome != compact::PlanOutcome::kMerge,
                                   .reason = plan.because,
                                   .inputs = plan.inputs,
                                   .outputs = {plan.base, plan.delta, plan.delete_delta},
                                   .bytes = plan.bytes};
  std::erase(planned.outputs, "");
  return planned;
}

absl::StatusOr<AuditRequest> RequestOf(const state::State& state, const TableAudit& audit) {
  SKEP_ASSIGN_OR_RETURN(const state::TableInfo info, state.catalog().GetTable(audit.table));
  AuditRequest request{info.row.id, audit.partitions, audit.mode, {}, audit.planned};
  request.user = audit.user;
  if (!audit.partitions.empty()) {
    std::erase_if(request.partitions, [&](const std::string& name) {
      return name.empty() ? !info.row.schema.partition_columns.empty()
                          : !state.files().HasStoredPartition(request.table, name);
    });
  } else if (audit.partition.empty()) {
    request.partitions = state.files().StoredPartitions(request.table);
  } else if (state.files().HasStoredPartition(request.table, audit.partition)) {
    request.partitions = {audit.partition};
  } else {
    absl::StatusOr<TableFacts> facts = ReadTableFacts(state, audit.table, audit.partition);
    // A reader may have found another system's write in a partition that the table lacks.
    const bool is_unknown = !facts.ok() && audit.mode == AuditMode::kOpen &&
                            state::CanonicalPartition(info.row, audit.partition).ok();
    if (!is_unknown) SKEP_RETURN_IF_ERROR(facts.status());
    request.partitions = is_unknown ? std::vector{audit.partition} : std::move(facts->partitions);
    if (is_unknown) request.mode = AuditMode::kVerify;
  }
  if (!Ownership(info.row).may_clean()) return AuditRequest{.table = request.table};
  // The store may be the wrong one, so its view of the directories means nothing.
  SKEP_RETURN_IF_ERROR(state.files().CheckNotSuspended(request.table));
  return request;
}

}  // namespace

DirectoryDesk::DirectoryDesk(InitiatorRules rules,
                             DutiesAtWork at_work,
                             CommandPort& port,
                             Executor& executor,
                             Clock& clock,
                             fs::FileSystem& fs)
    : rules_(std::move(rules)),
      at_work_(at_work),
      port_(port),
      executor_(executor),
      clock_(clock),
      fs_(fs) {}

void DirectoryDesk::Configure(InitiatorRules rules, DutiesAtWork at_work) {
  const absl::MutexLock lock(&mutex_);
  rules_ = rules;
  at_work_ = at_work;
}

InitiatorRules DirectoryDesk::rules() const {
  const absl::MutexLock lock(&mutex_);
  return rules_;
}

DutiesAtWork DirectoryDesk::at_work() const {
  const absl::MutexLock lock(&mutex_);
  return at_work_;
}

void DirectoryDesk::ScanForRegister(RegisterScanRequest request, Done<RegisterScanResult> done) {
  executor_.Post([this, request = std::move(request), done = std::move(done)]() mutable {
    done(duties::ScanForRegister(fs_, request));
  });
}

void DirectoryDesk::ListDirectories(TableName table,
                                    std::string partition,
                                    Done<std::vector<DirectoryInfo>> done) {
  Ask<TableFacts>(
      port_,
      executor_,
      [table = std::move(table), partition = std::move(partition)](
          state::State& state, state::Now, state::Unit&) {
        return ReadTableFacts(state, table, partition);
      },
      [this, done = std::move(done)](absl::StatusOr<TableFacts> facts) mutable {
        if (!facts.ok()) return done(facts.status());
        absl::StatusOr<std::vector<DirectoryInfo>> listed = ListTableDirectories(fs_, *facts);
        if (listed.ok() || !Ownership(facts->table).may_clean()) return done(std::move(listed));
        done(table::WithRepair(listed.status(), facts->table.name, ""));
      });
}

void DirectoryDesk::AuditTable(TableAudit audit, Done<AuditReport> done) {
  std::vector<std::string> suspects = std::move(audit.suspects);
  Ask<AuditRequest>(
      port_,
      executor_,
      [audit = std::move(audit)](state::State& state, state::Now, state::Unit&) {
        return RequestOf(state, audit);
      },
      [this, suspects = std::move(suspects), done = std::move(done)](
          absl::StatusOr<AuditRequest> request) mutable {
        if (!request.ok()) return done(request.status());
        auto then = [this, request = *request, suspects, done = std::move(done)](
                        absl::StatusOr<AuditReport> report) mutable {
          if (!report.ok()) return done(report.status());
          AuditContents(port_,
                        executor_,
                        fs_,
                        std::move(request),
                        suspects,
                        *std::move(report),
                        std::move(done));
        };
        AuditFiles(port_, executor_, fs_, *std::move(request), std::move(then));
      });
}

void DirectoryDesk::ExplainCleaner(std::optional<TableName> table,
                                   Done<std::vector<CleanerEntry>> done) {
  Ask<std::vector<state::CleanTask>>(
      port_,
      executor_,
      [table = std::move(table)](state::State& state,
                                 state::Now now,
                                 state::Unit&) -> absl::StatusOr<std::vector<state::CleanTask>> {
        if (table) SKEP_RETURN_IF_ERROR(state.catalog().GetTable(*table).status());
        return CleanTasks(state, table, now);
      },
      [this, done = std::move(done)](absl::StatusOr<std::vector<state::CleanTask>> tasks) mutable {
        if (!tasks.ok()) return done(tasks.status());
        std::vector<CleanerEntry> entries;
        for (state::CleanTask& task : *tasks) {
          entries.push_back(ExplainClean(fs_, std::move(task), at_work(), clock_.Now()));
        }
        done(std::move(entries));
      });
}

void DirectoryDesk::ExplainCompactions(TableName table,
                                       std::string partition,
                                       Done<std::vector<CompactionEntry>> done) {
  Ask<CompactionFacts>(
      port_,
      executor_,
      [table = std::move(table), partition = std::move(partition)](
          state::State& state, state::Now, state::Unit&) {
        return ReadCompactionFacts(state, table, partition);
      },
      [this, done = std::move(done)](absl::StatusOr<CompactionFacts> facts) mutable {
        if (!facts.ok()) return done(facts.status());
        done(ExplainCompaction(fs_, *facts, rules(), at_work(), clock_.Now()));
      });
}

void DirectoryDesk::PlanCompaction(state::EnqueueCompaction command,
                                   Done<state::PlannedCompaction> done) {
  Ask<state::ClaimedCompaction>(
      port_,
      executor_,
      [command = std::move(command)](state::State& state, state::Now, state::Unit&) {
        return state.compactions().PreviewClaim(command);
      },
      [this, done = std::move(done)](absl::StatusOr<state::ClaimedCompaction> claim) mutable {
        if (!claim.ok()) return done(claim.status());
        done(DryRun(fs_, *claim));
      });
}

}  // namespace skep::duties
