#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "server/duties/checks/file_audit.h"
#include "server/duties/duty.h"
#include "server/state/catalog/catalog.h"
#include "server/state/compaction/compactions.h"
#include "server/state/files/files.h"
#include "storage/compact/clean.h"
#include "storage/fs/posix/sync_group.h"

namespace skep::duties {

// Removes what compactions replaced, once nobody can read it any more.
//
//   ReadyToClean ─▶ each group: BeginClean ─▶ each: audit, remove, verify ─▶ sync ─▶ FinishCleaning
//                                   └─ pinned: the entry waits, the others go on
//
// BeginClean is durable before the first file goes, and what goes is selected with the list
// of the compaction's own sequence; of directories that hold nothing but aborted writes with the
// newest one. A pass that leaves something comes again after a growing delay (RB-1, RB-2).
//
// Confined to the tasks of its executor; Start, Wake, Stop and status are thread-safe.
class Cleaner final : public Duty {
 public:
  struct Options {
    std::chrono::milliseconds interval{5'000};
    std::chrono::milliseconds retry{
        300'000};  // after the first pass that leaves something; doubles
    std::chrono::milliseconds max_retry{4'800'000};
    bool use_trash = false;
    // For tests that kill or fail before a removal.
    std::function<void(const acid::Removal&)> before_removal;
  };

  // All must outlive the cleaner.
  Cleaner(Options options, CommandPort& port, Executor& executor, Clock& clock, fs::FileSystem& fs);

 private:
  // What one entry is cleaned by.
  struct Task {
    state::CleanTask clean;
    state::TableView now;  // for aborted directories and the audit
    FileRecord record;
    bool dropped = false;  // the partition
  };

  // One entry, or several small ones (groups.h).
  struct Group {
    std::deque<Task> tasks;
    size_t examined = 0;  // ids, including those that have to wait or have ended
  };
  // What is stored about an entry once its removals are durable.
  struct Outcome {
    state::FinishClean command;
    TableId table;
    std::string location;
    state::RecordUpdate update;
    std::vector<state::FileCheck> checks;
  };

  static absl::StatusOr<Task> BeginTask(state::State& state,
                                        CompactionId id,
                                        state::Now now,
                                        state::Unit& unit);
  void Pass() override;
  void BeginGroup();
  void ShortenGroup();
  void EndGroup();
  void NextEntry();
  void CleanEntry(const Task& task);
  void CleanAudited(const Task& task, const std::string& dir, PartitionAudit audit);
  void Remove(const Task& task, const std::string& dir, acid::Listing listing);
  compact::CleanRequest RequestOf(const Task& task, const std::string& dir);
  absl::Status CheckNotStopping() const;
  absl::Status BeforeRemoval(const state::CleanTask& task,
                             const std::string& dir,
                             const acid::Removal& removal);
  void Conclude(const state::CleanTask& task,
                const std::string& dir,
                const compact::CleanReport& report);
  void Report(const state::CleanTask& task, state::FinishClean command);
  void Retry(const state::CleanTask& task, const std::string& dir, const std::string& error);
  void Finish(absl::Status status);

  const Options options_;

  // Of the running pass.
  std::deque<CompactionId> todo_;
  std::deque<Task> tasks_;  // the rest of the current group
  std::vector<Outcome> outcomes_;
  std::optional<fs::SyncGroup> syncs_;
  size_t group_size_ = 0;
  bool cleaned_any_ = false;
  state::RecordUpdate update_;            // stored with the outcome of the current entry
  std::vector<state::FileCheck> checks_;  // of its outputs; likewise
};

}  // namespace skep::duties
