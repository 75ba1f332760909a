#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "server/duties/command_port.h"
#include "server/monitor/overview.h"
#include "storage/fs/file_system.h"

namespace skep::monitor {

// Finds the partitions with most delta directories. The first pass lists every partition. Later
// ones list those written since, and the leaders, whose counts may have fallen.
class DeltaCensus {
 public:
  static constexpr size_t kLeaders = 20;

  // Both must outlive the census.
  DeltaCensus(duties::CommandPort& port, fs::FileSystem& fs) : port_(port), fs_(fs) {}

  // Blocks. One call at a time.
  void Pass();
  // Ends the running pass and all later ones. Thread-safe.
  void Cancel() { cancelled_ = true; }
  // As of the last pass, most deltas first. Thread-safe.
  std::vector<PartitionDeltas> Leaders() const;

 private:
  using Key = std::pair<TableId, std::string>;
  struct Entry {
    PartitionDeltas found;
    int64_t pass = 0;  // in which it was listed
  };

  // False if the pass must end.
  bool Count(const Key& key);
  std::vector<Key> LeadingKeys() const;

  duties::CommandPort& port_;
  fs::FileSystem& fs_;
  std::atomic<bool> cancelled_ = false;
  CommitSeq seen_;
  int64_t pass_ = 0;
  std::map<Key, Entry> entries_;  // those with deltas
  mutable std::mutex mutex_;
  std::vector<PartitionDeltas> leaders_;  // guarded by mutex_
};

}  // namespace skep::monitor
