#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/duties/duty_status.h"
#include "server/monitor/activity.h"
#include "server/monitor/call_meter.h"
#include "server/state/files/table_concerns.h"
#include "server/state/replicas/replicas.h"
#include "server/state/state.h"
#include "storage/meta/archive/archiving_store.h"
#include "storage/meta/failover.h"

namespace skep::monitor {

// What the daemon knows outside the state.
struct DaemonFacts {
  std::string version;
  std::string host;
  Timestamp start_time{};
  meta::ArchiveStatus archive;
  bool draining = false;
  bool store_full = false;
  std::string restore_report;  // set while it is unreviewed
  bool reload_failed = false;
  int64_t calls_in_flight = 0;
  int64_t write_batches = 0;
  int64_t failed_write_batches = 0;
  Activity activity;
  std::map<std::string, CallCounts> calls;  // by method
  std::optional<Timestamp> certificate_expiry;
  std::optional<meta::FailoverStatus> failover;
  std::vector<std::string> warehouse_roots = {};
  std::vector<duties::RootStatus> roots = {};  // also former ones that hold tables
  std::string store_path = {};
  std::optional<fs::DiskSpace> store_space = {};
  absl::Status store_backlog = {};  // why the store's tables cannot follow its log
  bool cleaner = false;
  int64_t workers = 0;
  std::optional<duties::ScrubProgress> scrub = {};
  std::chrono::milliseconds max_replica_lag{0};
  bool has_max_replica_lag = false;  // it is set, and not only the default
  std::shared_ptr<const state::Pools> pools = std::make_shared<state::Pools>();  // the daemon's
};

// The server at one moment.
struct Overview {
  struct Wait {
    LockRow lock;
    // Each one is in the way of the one before it.
    std::vector<state::Blocker> chain;
    std::vector<state::Blocker> holders;  // all that hold a lock in the way of the last waiter
  };
  struct Suspension {
    TableName table;
    absl::Status why;
  };

  static constexpr int64_t kMaxRows = 100;  // of each list

  Timestamp now{};
  DaemonFacts daemon;
  state::State::Totals totals;
  std::vector<state::TxnInfo> transactions;  // oldest first
  std::vector<Wait> waits;                   // oldest first
  std::vector<CompactionRow> compactions;    // unfinished ones, the running ones first
  std::vector<CompactionRow> failures;       // that no later compaction has followed
  std::vector<Suspension> suspended;
  std::vector<TableName> outside_roots;
  std::vector<state::TableConcern> concerns;
  std::vector<state::ReplicaLag> replicas;
  std::optional<Timestamp> future_commit_time;
};

Overview ReadOverview(const state::State& state, state::Now now, DaemonFacts daemon);
// Is called on the loop's thread.
using ReadsOverview = std::function<Overview(const state::State&, state::Now)>;

}  // namespace skep::monitor
