#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/status.h>

#include "server/duties/checks/parallel_lister.h"
#include "server/duties/checks/table_survey.h"
#include "server/duties/checks/watermarks.h"
#include "server/duties/command_port.h"

namespace skep::duties {

// What a call must have checked before it uses a table.
struct CheckNeed {
  enum class Use {
    kRead,
    // Needs the whole table unless it is provisional, because any partition may hold the next id.
    kNewWrite,
    kOngoingWrite,  // has its write id, which a provisional table may have issued before the start
  };

  TableId table;
  // Set by a caller that names each partition before it uses it. Unset: the whole table. A writer's
  // partitions may be new, so the caller must have validated their names.
  std::optional<std::vector<std::string>> partitions = std::nullopt;
  Use use = Use::kRead;
};

// Checks a table against the store (table_survey.h) when it is first used after a start. The
// sweeper checks those that nobody asks for. A table with many partitions can be read, partition
// by partition, while its check goes on. If it is provisional, it can be written too.
//
// Confined to the loop's thread: the methods that take the state are for commands.
class TableChecker {
 public:
  struct Options {
    size_t many_partitions = 1'000;    // a table with no more is checked as a whole first
    Watermarks* watermarks = nullptr;  // let larger ones be used provisionally
  };
  // Called inside a command, so it may only post or notify.
  using Waiter = std::function<void()>;

  // The references must outlive the checker, which must outlive the executor's tasks.
  TableChecker(Options options, CommandPort& port, Executor& executor, fs::FileSystem& fs)
      : options_(options), port_(port), executor_(executor), fs_(fs), lister_(executor, fs) {}

  // Suspends every table, or `only` some, until it has been checked. For the start.
  void SuspendTables(state::State& state, const std::optional<std::vector<TableId>>& only = {});
  // Whether all of them are in service or gone. Amortised O(1).
  bool IsFinished(const state::State& state);

  // OK if the need is met; otherwise the table's suspension.
  absl::Status Verdict(const state::State& state, const CheckNeed& need) const;
  // Begins the table's check, unless that is running or has come to a result.
  void Begin(const state::State& state, TableId table);
  // Returns whether a check is running that may meet the need. If so, `waiter` is called once when
  // it has made progress, unless it has expired by then.
  bool Await(const state::State& state, const CheckNeed& need, std::weak_ptr<Waiter> waiter);
  // Calls all waiters, and takes no more.
  void Stop();

 private:
  struct Entry {
    TxnId highest_txn;  // at the start
    bool running = false;
    bool has_unlisted = false;               // a directory that the server may not read
    std::map<std::string, bool> asked = {};  // partitions, and whether each has passed
    std::vector<std::weak_ptr<Waiter>> waiters = {};
  };
  using Target = state::SweepTarget;
  using Then = absl::AnyInvocable<void(state::State&, const absl::Status&)>;

  Target TargetOf(const state::State& state, TableId table) const;
  void List(const Target& target,
            std::vector<std::string> directories,
            ParallelLister::Visit visit,
            ParallelLister::Done done);
  void Descend(const Target& target, size_t level, std::vector<std::string> directories);
  void CheckLeaves(const state::State& state, const Target& target, std::vector<std::string> all);
  void CheckAsked(const state::State& state, TableId table, std::vector<std::string> partitions);
  void Check(const Target& target, std::vector<std::string> partitions, Then then);
  void Judge(const Target& target, absl::StatusOr<TableSurvey> survey, Then then);
  void InLoop(TableId table, absl::AnyInvocable<void(state::State&)> command);
  Then Concluding(TableId table);
  void Conclude(state::State& state, TableId table, const absl::Status& verdict);
  void Report(state::State& state, TableId table, const absl::Status& suspension);

  const Options options_;
  CommandPort& port_;
  Executor& executor_;
  fs::FileSystem& fs_;
  ParallelLister lister_;
  std::map<TableId, Entry> tables_;
  bool stopped_ = false;
};

}  // namespace skep::duties
