#pragma once

// Another system's write is recognized by being older than its write id, and a copy has new times.
// So a table is checked before it is switched to a copy of its files.

#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include <absl/status/statusor.h>

#include "server/duties/checks/watermarks.h"
#include "server/state/state.h"
#include "storage/base/executor.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

// Runs a command in the loop, and waits for its outcome.
using RunInLoop = std::function<absl::Status(
    const std::function<absl::Status(state::State&, state::Now, state::Unit&)>&)>;

// Lists the table, if it is there. Returns false if it has left out a directory that only clients
// may read. Errors: kTableAheadOfStore, which suspends the table; those of SurveyTable and `run`.
absl::StatusOr<bool> CheckBeforeCopy(fs::FileSystem& fs,
                                     const TableRow& table,
                                     const RunInLoop& run,
                                     const std::function<bool()>& stop);

// CheckBeforeCopy for the tables that clients move. A large table cannot be listed within one call,
// so its check runs while the client compares the files under its exclusive lock.
//
// The methods that take the state are for commands. The others are for any other thread.
class MoveChecker {
 public:
  static constexpr int kThreads = 4;  // what the executor should have
  struct Check;

  // The references must outlive the checker, which must outlive the executor's tasks.
  MoveChecker(RunInLoop run, Watermarks& watermarks, Executor& executor, fs::FileSystem& fs)
      : run_(std::move(run)), watermarks_(watermarks), executor_(executor), fs_(fs) {}

  // Begins the check for the transaction that moves the table, unless it has one.
  std::shared_ptr<Check> Begin(const state::State& state, const TableRow& table, TxnId mover);
  // The same for the transaction that holds the table exclusively, if there is one.
  void BeginIfLocked(const state::State& state, const TableRow& table);

  // OK if the table may be switched to `copy`, which must be complete.
  // Errors: those of CheckBeforeCopy; kStoreBusy if that has not ended within `limit`.
  absl::Status Await(const Check& check, const std::string& copy, std::chrono::nanoseconds limit);
  void Cancel() { cancelled_ = true; }

 private:
  const RunInLoop run_;
  Watermarks& watermarks_;
  Executor& executor_;
  fs::FileSystem& fs_;
  std::map<std::pair<TableId, TxnId>, std::shared_ptr<Check>> checks_;
  std::atomic<bool> cancelled_ = false;
};

}  // namespace skep::duties
