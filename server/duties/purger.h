#pragma once

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "server/duties/command_port.h"
#include "server/duties/pacer.h"
#include "storage/fs/file_system.h"

namespace skep::duties {

// Deletes the directories of purged tables and of dropped partitions. A partition can be written
// again at any time, so its files go through a compaction and the cleaner like any that a base
// replaces; the purger removes only the empty base and the empty directory that remain.
//
// Must share a single-threaded executor with the cleaner. Start and Stop are thread-safe.
class Purger {
 public:
  // The references must outlive the purger.
  Purger(std::chrono::milliseconds interval,
         CommandPort& port,
         Executor& executor,
         Clock& clock,
         fs::FileSystem& fs);

  void Start() { pacer_.Start(); }
  void Stop(Executor::Task stopped) { pacer_.Stop(std::move(stopped)); }

 private:
  // A target that stays, for example until its trash expires, is retried less and less often.
  struct Attempts {
    MonoTime first;
    MonoTime next;
  };

  void Purge(const std::vector<state::PurgeTarget>& targets, Pacer::Finished finished);

  CommandPort& port_;
  Executor& executor_;
  Clock& clock_;
  fs::FileSystem& fs_;
  std::map<std::string, Attempts> attempts_;  // by directory
  Pacer pacer_;                               // last, because it calls the other members
};

}  // namespace skep::duties
