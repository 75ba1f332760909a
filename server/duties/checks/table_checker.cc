#include "server/duties/checks/table_checker.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "storage/fs/location.h"
#include "storage/fs/storage_fault.h"
#include "storage/model/properties/ownership.h"
#include "storage/table/partition_walk.h"

namespace skep::duties {
namespace {

constexpr std::chrono::hours kListingLifetime{1};

bool IsMetByPartition(const CheckNeed& need, const state::TableCondition& condition) {
  if (!need.partitions || !condition.awaits_check()) return false;
  if (need.use == CheckNeed::Use::kRead) return condition.reads_by_partition;
  return need.use == CheckNeed::Use::kOngoingWrite || condition.writes_by_partition;
}

bool NeedsListing(const state::State& state,
                  const CheckNeed& need,
                  const TableRow& table,
                  MonoTime now) {
  if (need.use != CheckNeed::Use::kNewWrite ||
      (need.partitions && !table.schema.partition_columns.empty()))
    return false;
  const std::optional<MonoTime> listed = state.files().ListedAt(table.id);
  return (!listed || now >= *listed + kListingLifetime) && Ownership(table).issues_write_ids() &&
         !table.uncommitted() && !state.files().ConditionOf(table.id).is_suspended();
}

// By the time of a read, the partitions that the store does not know have been checked.
bool MustBeListed(const state::State& state, const CheckNeed& need, const std::string& partition) {
  return need.use != CheckNeed::Use::kRead ||
         state.catalog().HasPartition(state.catalog().FindTable(need.table)->name, partition);
}

void WakeAll(std::vector<std::weak_ptr<TableChecker::Waiter>>& waiters) {
  for (const auto& weak : std::exchange(waiters, {})) {
    if (const auto waiter = weak.lock()) (*waiter)();
  }
}

}  // namespace

void TableChecker::SuspendTables(state::State& state,
                                 const std::optional<std::vector<TableId>>& only) {
  std::set<TableId> chosen;
  if (only) chosen.insert(only->begin(), only->end());
  for (const state::SweepTarget& table : state.files().SweepTargets()) {
    if (!only || chosen.contains(table.id) || !state.files().EarlyWriteIds(table.id).empty())
      state.files().SetCondition(table.id, {Condition::Kind::kUnchecked});
  }
}

absl::Status TableChecker::Verdict(const state::State& state,
                                   const CheckNeed& need,
                                   MonoTime now) const {
  const TableRow* const table = state.catalog().FindTable(need.table);
  if (table == nullptr) return absl::OkStatus();
  if (!state.files().LastCheckOf(need.table).is_suspended()) {
    if (!NeedsListing(state, need, *table, now)) return absl::OkStatus();
    return Condition{Condition::Kind::kUnchecked}.Refusal(*table);
  }
  const Condition condition = state.files().ConditionOf(need.table);
  const auto check = running_.find(need.table);
  const auto has_passed = [&](const std::string& partition) {
    if (check != running_.end() && check->second.asked.contains(partition))
      return check->second.asked.at(partition);
    return !MustBeListed(state, need, partition);
  };
  const bool is_met =
      IsMetByPartition(need, condition) && std::ranges::all_of(*need.partitions, has_passed);
  return is_met ? absl::OkStatus() : condition.Refusal(*table);
}

void TableChecker::Begin(const state::State& state, TableId table) {
  const Condition condition = state.files().ConditionOf(table);
  const std::optional<state::SweepTarget> target = state.files().TargetOf(table);
  if (stopped_ || !target || (condition.is_suspended() && !condition.awaits_check()) ||
      running_.contains(table))
    return;
  const RunningCheck& check = running_[table] = {Target{*target}};
  const bool may_admit = condition.awaits_check() && options_.is_store_current &&
                         state.catalog().PartitionCount(table) > options_.many_partitions;
  executor_.Post([this, may_admit, target = check.target] {
    if (may_admit && options_.is_store_current(target.location) && fs_.Stat(target.location).ok()) {
      InLoop(target, [this, table = target.id](state::State& now, state::Now) {
        Allow(now, table, &Condition::writes_by_partition);
      });
    }
    Descend(target, 0, {""});
  });
}

bool TableChecker::Await(const state::State& state,
                         const CheckNeed& need,
                         std::weak_ptr<Waiter> waiter) {
  const auto found = running_.find(need.table);
  if (stopped_ || found == running_.end()) return false;
  RunningCheck& check = found->second;
  // A writer that names its partitions needs few requests, which the scan would only delay.
  if (!need.partitions || need.use == CheckNeed::Use::kRead) ScanKeys(state, check);
  if (IsMetByPartition(need, state.files().ConditionOf(need.table))) {
    std::vector<std::string> added;
    for (const std::string& partition : *need.partitions) {
      if (MustBeListed(state, need, partition) && check.asked.emplace(partition, false).second)
        added.push_back(partition);
    }
    if (!added.empty()) CheckAsked(check.target, std::move(added));
  }
  std::erase_if(check.waiters, [](const auto& other) { return other.expired(); });
  check.waiters.push_back(std::move(waiter));
  return true;
}

void TableChecker::Stop() {
  stopped_ = true;
  for (auto& [table, check] : running_) {
    *check.target.has_ended = true;
    WakeAll(check.waiters);
  }
}

// Leaves out what only the table's clients may list.
void TableChecker::List(const Target& target,
                        std::vector<std::string> directories,
                        ParallelLister::Visit visit,
                        ParallelLister::Done done) {
  auto finish = [done = std::move(done)](const absl::Status& status) mutable {
    done(fs::IsRefusedRead(status) ? absl::OkStatus() : status);
  };
  lister_.List(target.location,
               std::move(directories),
               target.has_ended,
               std::move(visit),
               std::move(finish));
}

// Usually ends the check long before Descend would. That runs meanwhile, because it admits readers
// early, and because the number of keys is not known in advance. It also reports any failure.
void TableChecker::ScanKeys(const state::State& state, RunningCheck& check) {
  constexpr size_t kKeysPerFile = 3;  // with its directory's marker and _orc_acid_version
  const Target& target = check.target;
  const size_t count = state.catalog().PartitionCount(target.id);
  if (std::exchange(check.has_tried_scan, true) || !options_.scan_keys ||
      !fs::IsOnS3(target.location) || count <= options_.many_partitions ||
      std::cmp_greater(target.files, kMaxKeysPerPartition * count / kKeysPerFile))
    return;
  executor_.Post([this, target, partitions = state.files().StoredPartitions(target.id)] {
    if (!fs_.Stat(target.location).ok()) return;  // a scan notices no missing directory or root
    auto survey = SurveyByKeys(options_.scan_keys, target, partitions, *target.has_ended);
    if (survey.ok()) Judge(target, std::move(survey), Concluding(target.id));
  });
}

// Finds the leaf directories, registered or not, one level at a time.
void TableChecker::Descend(const Target& target,
                           size_t level,
                           std::vector<std::string> directories) {
  if (level == target.partition_levels) {
    return InLoop(
        target,
        [this, target, leaves = std::move(directories)](state::State& state, state::Now) mutable {
          CheckLeaves(state, target, std::move(leaves));
        });
  }
  auto children = std::make_shared<std::vector<std::string>>();
  List(
      target,
      std::move(directories),
      [children](const std::string& parent, const std::vector<fs::DirEntry>& entries) {
        for (const fs::DirEntry& entry : entries) {
          if (table::IsPartitionEntry(entry)) children->push_back(fs::JoinPath(parent, entry.name));
        }
      },
      [this, target, level, children](absl::Status status) {
        if (!status.ok()) return Judge(target, std::move(status), Concluding(target.id));
        Descend(target, level + 1, std::move(*children));
      });
}

// The partitions that the store does not know come first. No reader would name them, and so none
// would learn that it misses their rows.
void TableChecker::CheckLeaves(const state::State& state,
                               const Target& target,
                               std::vector<std::string> all) {
  ScanKeys(state, running_.at(target.id));
  const TableName& name = state.catalog().FindTable(target.id)->name;
  if (all.size() <= options_.many_partitions)
    return Check(target, std::move(all), Concluding(target.id));
  std::vector<std::string> known;
  std::vector<std::string> unknown;
  for (std::string& leaf : all)
    (state.catalog().HasPartition(name, leaf) ? known : unknown).push_back(std::move(leaf));
  Check(target,
        std::move(unknown),
        [this, target, known = std::move(known)](
            state::State& later, state::Now now, const Condition& found) mutable {
          if (found.is_suspended()) return Concluding(target.id)(later, now, found);
          Allow(later, target.id, &Condition::reads_by_partition);
          Check(target, std::move(known), Concluding(target.id));
        });
}

void TableChecker::CheckAsked(const Target& target, std::vector<std::string> partitions) {
  Then then = [this, table = target.id, partitions](
                  state::State& state, state::Now now, const Condition& found) {
    if (found.is_suspended()) return Concluding(table)(state, now, found);
    RunningCheck& check = running_.at(table);
    for (const std::string& partition : partitions) check.asked[partition] = true;
    WakeAll(check.waiters);
  };
  Check(target, std::move(partitions), std::move(then));
}

void TableChecker::Check(const Target& target, std::vector<std::string> partitions, Then then) {
  auto survey = std::make_shared<TableSurvey>();
  List(
      target,
      std::move(partitions),
      [survey](const std::string& partition, const std::vector<fs::DirEntry>& entries) {
        survey->emplace(partition, SurveyDirectory(entries));
      },
      [this, target, survey, then = std::move(then)](absl::Status status) mutable {
        if (!status.ok()) return Judge(target, std::move(status), std::move(then));
        Judge(target, std::move(*survey), std::move(then));
      });
}

// The state is read after the listing, and the verdict may read files, so this goes to the loop,
// the executor and the loop again.
void TableChecker::Judge(const Target& target, absl::StatusOr<TableSurvey> survey, Then then) {
  InLoop(target,
         [this, target, survey = std::move(survey), then = std::move(then)](state::State& state,
                                                                            state::Now) mutable {
           absl::StatusOr<state::TableView> view = state.catalog().View(target.id);
           if (!view.ok()) return End(target.id);
           std::vector<ForeignDirectory> suspects = FindSuspects(state, view->table, survey);
           executor_.Post([this,
                           target,
                           survey = std::move(survey),
                           then = std::move(then),
                           view = *std::move(view),
                           suspects = std::move(suspects)]() mutable {
             InLoop(target,
                    [found = JudgeSurvey(fs_, target, survey, view, std::move(suspects)),
                     then = std::move(then)](state::State& later, state::Now now) mutable {
                      then(later, now, found);
                    });
           });
         });
}

// Ends the check instead if the table is gone or has moved, or the sweeper has come to a result.
void TableChecker::InLoop(const Target& target,
                          absl::AnyInvocable<void(state::State&, state::Now)> command) {
  port_.Run(
      [this, target, command = std::move(command)](
          state::State& state, state::Now now, state::Unit&) mutable {
        if (*target.has_ended) return;
        const TableRow* const row = state.catalog().FindTable(target.id);
        const Condition condition = state.files().ConditionOf(target.id);
        const bool is_wanted =
            condition.awaits_check() || (!target.suspended_at && !condition.is_suspended());
        if (row == nullptr || row->location != target.location || !is_wanted) return End(target.id);
        command(state, now);
      },
      [](const absl::Status&) {});  // conditions are not stored, and outlive a failed write
}

TableChecker::Then TableChecker::Concluding(TableId table) {
  return [this, table](state::State& state, state::Now now, const Condition& found) {
    state.files().NoteListed(table, found, now);
    End(table);
  };
}

void TableChecker::Allow(state::State& state, TableId table, bool Condition::* use) {
  Condition condition = state.files().LastCheckOf(table);
  if (!condition.awaits_check()) return;
  condition.kind = Condition::Kind::kUnchecked;
  condition.cause = absl::OkStatus();
  condition.*use = true;
  state.files().SetCondition(table, std::move(condition));
  WakeAll(running_.at(table).waiters);
}

void TableChecker::End(TableId table) {
  *running_.at(table).target.has_ended = true;
  WakeAll(running_.extract(table).mapped().waiters);
}

}  // namespace skep::duties
