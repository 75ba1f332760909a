#include "server/duties/checks/copy_check.h"

#include <memory>
#include <vector>

#include <absl/base/call_once.h>

#include "server/duties/checks/table_survey.h"
#include "storage/base/status_macros.h"
#include "storage/fs/root_markers.h"
#include "storage/model/errors.h"
#include "storage/model/replica_source.h"

namespace skep::duties {

absl::Status CheckBeforeCopy(fs::FileSystem& fs,
                             const TableRow& table,
                             const RunInLoop& run,
                             const std::function<bool()>& stop) {
  constexpr size_t kListings = 16;  // as many at once as a client that moves the table
  if (!IsTransactional(table.kind) || IsReplica(table)) return absl::OkStatus();
  const state::SweepTarget target{.location = table.location,
                                  .partition_levels = table.schema.partition_columns.size()};
  Refusals refusals;
  const absl::StatusOr<TableSurvey> survey = SurveyTable(fs, target, stop, &refusals, kListings);
  if (absl::IsNotFound(survey.status())) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(survey.status());
  state::TableView view;
  std::vector<FileRecord> suspects;
  SKEP_RETURN_IF_ERROR(run([&](state::State& state, state::Now, state::Unit&) -> absl::Status {
    SKEP_ASSIGN_OR_RETURN(view, state.catalog().View(table.id));
    suspects = SuspectRecords(state, view, survey);
    return absl::OkStatus();
  }));
  absl::Status found = CheckNoForeignWrite(fs, *survey, view, suspects);
  if (found.ok()) return found;
  SKEP_RETURN_IF_ERROR(run([&](state::State& state, state::Now, state::Unit&) {
    return SuspendIfAhead(state, table.id, found);
  }));
  return found;
}

void MoveChecker::Begin(const state::State& state, const TableRow& table) {
  std::erase_if(begun_, [&](const auto& entry) { return !state.OwnerOf(entry.first.second); });
  const LockResource whole{table.name.database, table.name.table, ""};
  for (const LockRow& lock : state.Locks({.resource = whole})) {
    if (lock.kind != LockKind::kExclusive || lock.state != LockState::kAcquired ||
        !lock.resource.partition.empty())
      continue;
    const auto [entry, is_new] = begun_.try_emplace({table.id, lock.txn}, NewCheck(state, table));
    if (is_new) executor_.Post([check = entry->second] { check().IgnoreError(); });
  }
}

MoveChecker::Result MoveChecker::Take(const state::State& state,
                                      const TableRow& table,
                                      TxnId holder) {
  auto begun = begun_.extract({table.id, holder});
  return begun.empty() ? NewCheck(state, table) : std::move(begun.mapped());
}

MoveChecker::Result MoveChecker::NewCheck(const state::State& state, const TableRow& table) {
  // Without the source, the client accepts only recorded files in the copy.
  if (fs::IsUnrecognizedRoot(state.files().CheckNotSuspended(table.id))) return absl::OkStatus;
  struct Outcome {
    absl::once_flag once;
    absl::Status status;
  };
  return [this, table, outcome = std::make_shared<Outcome>()] {
    absl::call_once(outcome->once, [&] {
      outcome->status = CheckBeforeCopy(fs_, table, run_, [this] { return cancelled_.load(); });
    });
    if (cancelled_) return MakeError(ErrorReason::kShuttingDown, "the server is shutting down");
    return outcome->status;
  };
}

}  // namespace skep::duties
