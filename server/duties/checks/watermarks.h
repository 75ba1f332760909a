#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/base/thread_annotations.h>
#include <absl/synchronization/mutex.h>

#include "server/state/events.h"
#include "server/state/state.h"
#include "storage/base/clock.h"
#include "storage/base/executor.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

// Keeps the last write id of each table with many partitions in a file of its warehouse root. A
// store that agrees with this file is not an older copy, so the table can be used provisionally
// after a start, before it has been listed.
//
// The watermark is replaced as soon as a write id has been issued or a compaction has committed.
// Nothing waits for that: after a kill in between, the two disagree and the table is listed.
class Watermarks {
 public:
  struct Options {
    std::vector<std::string> roots;
    uint64_t store_id = 0;
    size_t many_partitions = 0;  // a table with no more has no file
    bool is_restored = false;    // then no table is admitted
    MonoTime started = {};       // when this server did
  };

  // The references must outlive this, which must outlive the tasks of the single-threaded executor.
  Watermarks(Options options, Executor& executor, Clock& clock, fs::FileSystem& fs)
      : options_(std::move(options)), executor_(executor), clock_(clock), fs_(fs) {}

  // On the loop's thread, after each write batch.
  void Note(const state::State& state, const std::vector<state::Event>& events);
  // Likewise, now and then. Notices the checks that have ended, and repeats what has failed.
  void Review(const state::State& state);

  // The rest is thread-safe.

  // Returns the time by the storage's clock if the table may be used provisionally. All that was
  // written before the start is older. `highest_txn` is the store's at the start.
  std::optional<Timestamp> Admit(const TableRow& table, TxnId highest_txn);
  // For a table whose check passes although it has left out a directory. Reads the storage's clock,
  // and returns what the loop must run before the table goes into service.
  std::function<void(state::State&, state::Unit&)> AdmitUnlisted(const TableRow& table);
  // The same for a table whose files have just been copied to its location.
  std::function<void(state::State&, state::Unit&)> AdmitUnlistedCopy(const TableRow& table);
  // As state::Files::SetStorageTimes takes them. A clock that cannot be read goes on from its last
  // reading, and the server's own stands in for one that has never been read.
  std::map<std::string, Timestamp> ReadStorageClocks();
  // Waits at most `limit` for the files to be written.
  void Flush(std::chrono::milliseconds limit);

 private:
  // Both are empty for a table outside the roots.
  std::string RootOf(const TableRow& table) const;
  std::string PathOf(const TableRow& table) const;
  std::string PathIn(const std::string& root, std::string_view suffix) const;
  std::chrono::milliseconds Uptime() const;
  // Writes a file to learn the time. Unset if that fails.
  std::optional<Timestamp> ReadStorageClock(const std::string& root);
  bool Agrees(const TableRow& table, TxnId highest_txn) const;
  void Update(const state::State& state, TableId table, bool changed);
  // Empty `contents` remove the file.
  void Put(const std::string& path, std::string contents);
  void WritePending();

  struct Kept {
    std::string path;
    bool in_service = false;
  };

  const Options options_;
  Executor& executor_;
  Clock& clock_;
  fs::FileSystem& fs_;
  std::map<TableId, Kept> kept_;  // used on the loop's thread
  std::atomic<int> clock_reads_ = 0;
  absl::Mutex mutex_;
  std::map<std::string, std::string> pending_ ABSL_GUARDED_BY(mutex_);  // contents by path
  // When the server started, by the last reading of each root's clock.
  std::map<std::string, Timestamp> storage_started_ ABSL_GUARDED_BY(mutex_);
  bool idle_ ABSL_GUARDED_BY(mutex_) = true;
  bool failing_ = false;  // used on the executor
};

}  // namespace skep::duties
