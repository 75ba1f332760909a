#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "server/duties/command_port.h"
#include "server/duties/duties.h"
#include "server/duties/duty_status.h"
#include "server/duties/root_identity.h"
#include "storage/fs/checked_file_system.h"

namespace skep::duties {

// The identities of a daemon's warehouse roots, and of former roots that still hold tables. Each is
// watched on its own executor, so one that hangs does not hold up the others. Thread-safe after
// Load.
class WarehouseRoots {
 public:
  // `fs` must not be checked by this object. It and `random` must outlive it.
  WarehouseRoots(std::vector<std::string> configured, fs::FileSystem& fs, Random& random);
  ~WarehouseRoots();

  // Does no I/O. Logs the transactional tables that lie outside the configured roots.
  void Load(const state::State& state, uint64_t store_id);
  // The references must outlive the tasks of the executors.
  void Start(CommandPort& port, const Duties::ExecutorFor& executor_for, Clock& clock);
  // Advances the local markers past the last writes. Waits at most `limit`.
  void Flush(std::chrono::milliseconds limit);

  // For fs::CheckedFileSystem. OK outside the roots.
  absl::Status Check(const std::string& path, fs::PathUse use);

  // The root that holds `path`, or nullptr.
  RootIdentity* Find(const std::string& path) const;
  std::vector<const RootIdentity*> All() const;
  std::vector<RootStatus> Statuses() const;

 private:
  class Watcher;

  const std::vector<std::string> configured_;
  fs::FileSystem& fs_;
  Random& random_;
  std::vector<std::unique_ptr<Watcher>> watchers_;
};

}  // namespace skep::duties
