#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/monitor/activity.h"
#include "server/monitor/call_meter.h"
#include "server/state/state.h"
#include "storage/meta/archive/archiving_store.h"
#include "storage/meta/failover.h"

namespace skep::monitor {

struct PartitionDeltas {
  TableName table;
  std::string partition;
  int64_t deltas = 0;  // delta and delete delta directories on disk
};

// What the daemon knows outside the state.
struct DaemonFacts {
  std::string version;
  Timestamp start_time{};
  meta::ArchiveStatus archive;
  bool draining = false;
  bool store_full = false;
  bool restore_unreviewed = false;
  bool reload_failed = false;
  int64_t calls_in_flight = 0;
  int64_t write_batches = 0;
  int64_t failed_write_batches = 0;
  Activity activity;
  std::map<std::string, CallCounts> calls;  // by method
  std::optional<Timestamp> certificate_expiry;
  std::optional<meta::FailoverStatus> failover;
  std::vector<std::string> warehouse_roots = {};
  std::map<std::string, bool> recognized_roots = {};  // also former ones that hold tables
};

// The server at one moment.
struct Overview {
  struct Wait {
    LockRow lock;
    // Each one is in the way of the one before it.
    std::vector<state::Blocker> chain;
  };

  static constexpr int64_t kMaxRows = 100;  // of each list

  Timestamp now{};
  DaemonFacts daemon;
  state::State::Totals totals;
  std::vector<state::TxnInfo> transactions;  // oldest first
  std::vector<Wait> waits;                   // oldest first
  std::vector<CompactionRow> compactions;    // unfinished ones, then failed ones
  std::vector<PartitionDeltas> partitions;   // most deltas first
  int64_t tables_outside_roots = 0;
};

// Fills everything but `daemon`, `partitions` and `tables_outside_roots`.
Overview ReadOverview(const state::State& state, state::Now now);

}  // namespace skep::monitor
