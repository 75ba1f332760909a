#pragma once

// Another system's write is recognized by being older than its write id, and a copy has new times.
// So a table is checked before it is switched to a copy of its files.

#include <atomic>
#include <functional>
#include <map>
#include <utility>

#include <absl/status/status.h>

#include "server/state/state.h"
#include "storage/base/executor.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

// Runs a command in the loop, and waits for its outcome.
using RunInLoop = std::function<absl::Status(
    const std::function<absl::Status(state::State&, state::Now, state::Unit&)>&)>;

// Lists the table, except for directories that are missing or that only its clients may read.
// Errors: kTableAheadOfStore, which suspends the table; those of SurveyTable and of `run`.
absl::Status CheckBeforeCopy(fs::FileSystem& fs,
                             const TableRow& table,
                             const RunInLoop& run,
                             const std::function<bool()>& stop);

// CheckBeforeCopy for the tables that clients move. A large table cannot be listed within one call,
// so its check runs while the client compares the files under its exclusive lock.
//
// Confined to the loop's thread, except for Cancel.
class MoveChecker {
 public:
  // Waits for a check, or makes it if it has not begun. Must not be called on the loop's thread.
  using Result = std::function<absl::Status()>;

  // The references must outlive the checker, which must outlive its results and the tasks.
  MoveChecker(RunInLoop run, Executor& executor, fs::FileSystem& fs)
      : run_(std::move(run)), executor_(executor), fs_(fs) {}

  // Begins a check if a transaction holds the table exclusively.
  void Begin(const state::State& state, const TableRow& table);
  // The check that was begun for `holder`, or else a new one.
  Result Take(const state::State& state, const TableRow& table, TxnId holder);
  void Cancel() { cancelled_ = true; }

 private:
  Result NewCheck(const state::State& state, const TableRow& table);

  const RunInLoop run_;
  Executor& executor_;
  fs::FileSystem& fs_;
  std::map<std::pair<TableId, TxnId>, Result> begun_;
  std::atomic<bool> cancelled_ = false;
};

}  // namespace skep::duties
