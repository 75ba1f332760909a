#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/status.h>

#include "server/duties/checks/key_survey.h"
#include "server/duties/checks/parallel_lister.h"
#include "server/duties/checks/table_survey.h"
#include "server/duties/command_port.h"

namespace skep::duties {

// What a call must have checked before it uses a table.
struct CheckNeed {
  enum class Use {
    kRead,
    // Any partition may hold the next write id. Unless the writer names its partitions, the whole
    // table must therefore have been listed within the hour.
    kNewWrite,
    kOngoingWrite,  // has its write id
  };

  TableId table;
  // Set by a caller that names each partition before it uses it. Unset: the whole table. A writer's
  // partitions may be new, so the caller must have validated their names.
  std::optional<std::vector<std::string>> partitions = std::nullopt;
  Use use = Use::kRead;
};

// Checks a table against the store (table_survey.h) when a call needs that. The sweeper checks
// those that nobody asks for. A table with many partitions can be used, partition by partition,
// while its check goes on.
//
// Confined to the loop's thread: the methods that take the state are for commands.
class TableChecker {
 public:
  struct Options {
    size_t many_partitions = 1'000;  // a table with no more is checked as a whole first
    // Whether nothing suggests that the store is an older copy, for the table at that location.
    // Otherwise its writes wait for the whole check. Called on the executor.
    std::function<bool(const std::string&)> is_store_current = nullptr;
    KeyScan scan_keys = nullptr;  // for large tables on S3
  };
  // Called inside a command, so it may only post or notify.
  using Waiter = std::function<void()>;

  // The references must outlive the checker, which must outlive the executor's tasks.
  TableChecker(Options options, CommandPort& port, Executor& executor, fs::FileSystem& fs)
      : options_(std::move(options)),
        port_(port),
        executor_(executor),
        fs_(fs),
        lister_(executor, fs) {}

  // Suspends every table, or `only` some, until it has been checked. For the start.
  static void SuspendTables(state::State& state,
                            const std::optional<std::vector<TableId>>& only = {});

  // OK if the need is met; otherwise the error for a call that cannot wait.
  absl::Status Verdict(const state::State& state, const CheckNeed& need, MonoTime now) const;
  // Begins the table's check, unless that is running or has found it unusable.
  void Begin(const state::State& state, TableId table);
  // Returns whether a check is running that may meet the need. If so, `waiter` is called once when
  // it has made progress, unless it has expired by then.
  bool Await(const state::State& state, const CheckNeed& need, std::weak_ptr<Waiter> waiter);
  // Calls all waiters, and takes no more.
  void Stop();

 private:
  struct Target : state::SweepTarget {
    // For the check's tasks, which may outlast it.
    std::shared_ptr<std::atomic<bool>> has_ended = std::make_shared<std::atomic<bool>>();
  };
  using Condition = state::TableCondition;
  using Then = absl::AnyInvocable<void(state::State&, state::Now, const Condition&)>;
  struct RunningCheck {
    Target target;
    std::map<std::string, bool> asked = {};  // partitions, and whether each has passed
    std::vector<std::weak_ptr<Waiter>> waiters = {};
    bool has_tried_scan = false;
  };

  void List(const Target& target,
            std::vector<std::string> directories,
            ParallelLister::Visit visit,
            ParallelLister::Done done);
  void ScanKeys(const state::State& state, RunningCheck& check);
  void Descend(const Target& target, size_t level, std::vector<std::string> directories);
  void CheckLeaves(const state::State& state, const Target& target, std::vector<std::string> all);
  void CheckAsked(const Target& target, std::vector<std::string> partitions);
  void Check(const Target& target, std::vector<std::string> partitions, Then then);
  void Judge(const Target& target, absl::StatusOr<TableSurvey> survey, Then then);
  void InLoop(const Target& target, absl::AnyInvocable<void(state::State&, state::Now)> command);
  Then Concluding(TableId table);
  void Allow(state::State& state, TableId table, bool Condition::* use);
  void End(TableId table);

  const Options options_;
  CommandPort& port_;
  Executor& executor_;
  fs::FileSystem& fs_;
  ParallelLister lister_;
  std::map<TableId, RunningCheck> running_;
  bool stopped_ = false;
};

}  // namespace skep::duties
