#include "server/duties/checks/table_checker.h"

#include <algorithm>
#include <utility>

#include "server/state/table_check.h"
#include "storage/fs/storage_fault.h"
#include "storage/table/partition_walk.h"

namespace skep::duties {
namespace {

using state::CheckProgress;

std::optional<CheckProgress> ProgressIn(const state::State& state, TableId table) {
  if (state.catalog().FindTable(table) == nullptr) return std::nullopt;
  return state::ProgressOf(state.files().CheckNotSuspended(table));
}

bool IsMetByPartition(const CheckNeed& need, const absl::Status& suspension) {
  const std::optional<CheckProgress> progress = state::ProgressOf(suspension);
  if (!need.partitions || !progress) return false;
  if (need.use == CheckNeed::Use::kRead) return progress == CheckProgress::kPartial;
  return need.use == CheckNeed::Use::kOngoingWrite || state::ProvisionalSince(suspension);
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
  for (const Target& table : state.files().SweepTargets()) {
    if (only && !chosen.contains(table.id)) continue;
    state.files().SuspendTable(table.id,
                               state::NotChecked(table.id, table.name, CheckProgress::kPending));
  }
  for (const Target& table : state.files().SweepTargets()) {
    if (table.suspended_at) tables_.emplace(table.id, Entry{*table.suspended_at});
  }
}

bool TableChecker::IsFinished(const state::State& state) {
  while (!tables_.empty()) {
    auto& [table, entry] = *tables_.begin();
    if (state.catalog().FindTable(table) != nullptr && !state.files().CheckNotSuspended(table).ok())
      return false;
    WakeAll(entry.waiters);
    tables_.erase(tables_.begin());
  }
  return true;
}

absl::Status TableChecker::Verdict(const state::State& state, const CheckNeed& need) const {
  const auto entry = tables_.find(need.table);
  if (entry == tables_.end() || state.catalog().FindTable(need.table) == nullptr)
    return absl::OkStatus();
  absl::Status suspension = state.files().CheckNotSuspended(need.table);
  if (!IsMetByPartition(need, suspension)) return suspension;
  const auto has_passed = [&](const std::string& partition) {
    const auto asked = entry->second.asked.find(partition);
    return asked != entry->second.asked.end() ? asked->second
                                              : !MustBeListed(state, need, partition);
  };
  return std::ranges::all_of(*need.partitions, has_passed) ? absl::OkStatus() : suspension;
}

void TableChecker::Begin(const state::State& state, TableId table) {
  const auto entry = tables_.find(table);
  if (stopped_ || entry == tables_.end() || entry->second.running || !ProgressIn(state, table))
    return;
  entry->second.running = true;
  const bool is_large = state.catalog().PartitionCount(table) > options_.many_partitions;
  executor_.Post([this,
                  is_large,
                  target = TargetOf(state, table),
                  row = *state.catalog().FindTable(table),
                  highest_txn = entry->second.highest_txn] {
    const bool may_admit = is_large && options_.watermarks != nullptr;
    if (const auto since =
            may_admit ? options_.watermarks->Admit(row, highest_txn) : std::nullopt) {
      InLoop(target.id, [this, target, since = *since](state::State& now) {
        const absl::Status pending = NotChecked(target.id, target.name, CheckProgress::kPending);
        Report(now, target.id, state::MarkProvisional(pending, since));
      });
    }
    Descend(target, 0, {""});
  });
}

bool TableChecker::Await(const state::State& state,
                         const CheckNeed& need,
                         std::weak_ptr<Waiter> waiter) {
  const auto found = tables_.find(need.table);
  if (stopped_ || found == tables_.end() || !found->second.running ||
      !ProgressIn(state, need.table))
    return false;
  Entry& entry = found->second;
  if (IsMetByPartition(need, state.files().CheckNotSuspended(need.table))) {
    std::vector<std::string> added;
    for (const std::string& partition : *need.partitions) {
      if (MustBeListed(state, need, partition) && entry.asked.emplace(partition, false).second)
        added.push_back(partition);
    }
    if (!added.empty()) CheckAsked(state, need.table, std::move(added));
  }
  std::erase_if(entry.waiters, [](const auto& other) { return other.expired(); });
  entry.waiters.push_back(std::move(waiter));
  return true;
}

void TableChecker::Stop() {
  stopped_ = true;
  for (auto& [table, entry] : tables_) WakeAll(entry.waiters);
}

TableChecker::Target TableChecker::TargetOf(const state::State& state, TableId table) const {
  const TableRow& row = *state.catalog().FindTable(table);
  return {.id = table,
          .name = row.name,
          .location = row.location,
          .partition_levels = row.schema.partition_columns.size(),
          .suspended_at = tables_.at(table).highest_txn};
}

// Leaves out what only the table's clients may list.
void TableChecker::List(const Target& target,
                        std::vector<std::string> directories,
                        ParallelLister::Visit visit,
                        ParallelLister::Done done) {
  auto finish = [this, table = target.id, done = std::move(done)](absl::Status status) mutable {
    if (!fs::IsRefusedRead(status)) return done(std::move(status));
    InLoop(table, [this, table](state::State&) { tables_.at(table).has_unlisted = true; });
    done(absl::OkStatus());
  };
  lister_.List(target.location, std::move(directories), std::move(visit), std::move(finish));
}

// Finds the leaf directories, registered or not, one level at a time.
void TableChecker::Descend(const Target& target,
                           size_t level,
                           std::vector<std::string> directories) {
  if (level == target.partition_levels) {
    return InLoop(target.id,
                  [this, target, leaves = std::move(directories)](state::State& state) mutable {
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
  const TableName& name = state.catalog().FindTable(target.id)->name;
  if (all.size() <= options_.many_partitions)
    return Check(target, std::move(all), Concluding(target.id));
  std::vector<std::string> known;
  std::vector<std::string> unknown;
  for (std::string& leaf : all)
    (state.catalog().HasPartition(name, leaf) ? known : unknown).push_back(std::move(leaf));
  Check(target,
        std::move(unknown),
        [this, target, known = std::move(known)](state::State& now,
                                                 const absl::Status& verdict) mutable {
          if (!verdict.ok()) return Conclude(now, target.id, verdict);
          absl::Status partial = NotChecked(target.id, target.name, CheckProgress::kPartial);
          if (const auto since = state::ProvisionalSince(now.files().CheckNotSuspended(target.id)))
            partial = state::MarkProvisional(partial, *since);
          Report(now, target.id, partial);
          Check(target, std::move(known), Concluding(target.id));
        });
}

void TableChecker::CheckAsked(const state::State& state,
                              TableId table,
                              std::vector<std::string> partitions) {
  Then then = [this, table, partitions](state::State& now, const absl::Status& verdict) {
    Entry& entry = tables_.at(table);
    for (const std::string& partition : partitions) {
      if (verdict.ok()) {
        entry.asked[partition] = true;
      } else {
        entry.asked.erase(partition);
      }
    }
    if (!verdict.ok()) return Report(now, table, verdict);
    WakeAll(entry.waiters);
  };
  Check(TargetOf(state, table), std::move(partitions), std::move(then));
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
  InLoop(target.id,
         [this, target, survey = std::move(survey), then = std::move(then)](
             state::State& state) mutable {
           state::TableView view = state.catalog().View(target.id).value();
           std::vector<FileRecord> suspects = SuspectRecords(state, view, survey);
           executor_.Post([this,
                           target,
                           survey = std::move(survey),
                           then = std::move(then),
                           view = std::move(view),
                           suspects = std::move(suspects)]() mutable {
             InLoop(target.id,
                    [verdict = JudgeSurvey(fs_, target, survey, view, suspects),
                     then = std::move(then)](state::State& now) mutable { then(now, verdict); });
           });
         });
}

// Drops the command if the table is gone or has come to a result, as through the sweeper.
void TableChecker::InLoop(TableId table, absl::AnyInvocable<void(state::State&)> command) {
  port_.Run(
      [this, table, command = std::move(command)](
          state::State& state, state::Now, state::Unit&) mutable {
        const auto entry = tables_.find(table);
        if (entry == tables_.end()) return;
        if (ProgressIn(state, table)) return command(state);
        entry->second.running = false;
        WakeAll(entry->second.waiters);
      },
      [](const absl::Status&) {});  // suspensions are not stored, and outlive a failed write
}

TableChecker::Then TableChecker::Concluding(TableId table) {
  return [this, table](state::State& state, const absl::Status& verdict) {
    if (!verdict.ok() || !tables_.at(table).has_unlisted || options_.watermarks == nullptr)
      return Conclude(state, table, verdict);
    executor_.Post([this, table, row = *state.catalog().FindTable(table)] {
      port_.Run(
          [admit = options_.watermarks->AdmitUnlisted(row)](
              state::State& now, state::Now, state::Unit& unit) { admit(now, unit); },
          [](const absl::Status&) {});  // a full store must not keep the table from being read
      InLoop(table, [this, table](state::State& now) { Conclude(now, table, absl::OkStatus()); });
    });
  };
}

void TableChecker::Conclude(state::State& state, TableId table, const absl::Status& verdict) {
  tables_.at(table).running = false;
  Report(state, table, verdict);
}

void TableChecker::Report(state::State& state, TableId table, const absl::Status& suspension) {
  state.files().SuspendTable(table, suspension);
  WakeAll(tables_.at(table).waiters);
}

}  // namespace skep::duties
