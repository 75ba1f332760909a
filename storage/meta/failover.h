#pragma once

// What a daemon knows about the others that share its store.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "storage/meta/lease.h"
#include "storage/model/ids.h"

namespace skep::meta {

struct PeerStatus {
  std::string name;
  std::string endpoints;
  std::string warehouse_roots;  // one per line
  std::string version;
  CommitSeq seq;  // the newest write batch that it has read
  std::chrono::milliseconds silence{0};

  bool is_running() const { return silence < std::chrono::seconds(5); }
};

struct FailoverStatus {
  std::string name;  // of this daemon
  bool active = false;
  int64_t epoch = 0;  // grows with each takeover
  std::chrono::milliseconds lease{0};
  std::string holder;  // the daemon that took the lease last
  std::vector<PeerStatus> peers;
  std::string risk;     // why the database can lose commits; empty: it cannot
  std::string problem;  // why this standby could not take over; empty: it could
  int64_t head_table_bytes = 0;
  std::string oldest_snapshot = {};  // who holds it; set only while that table is bloated

  int64_t running_peers() const { return std::ranges::count_if(peers, &PeerStatus::is_running); }
};

// The tables that a daemon refuses until it has checked them against the store. Unset: unknown.
using SuspendedTables = std::optional<std::vector<TableId>>;

// One daemon's time as the active one. Thread-safe.
class Term {
 public:
  struct Predecessor {
    std::string name;      // empty: there was none
    bool watched = false;  // this daemon saw it at work, so clients are probably waiting
    SuspendedTables suspended;
  };

  virtual ~Term() = default;

  virtual Lease& lease() = 0;
  virtual const Predecessor& predecessor() const = 0;
  // Spares the next daemon checking all the other tables before it serves them.
  virtual void SetSuspendedTables(const SuspendedTables& tables) = 0;
  // Ends the lease, so that `successor` takes over at once; if that is empty, any standby.
  virtual void Resign(const std::string& successor) = 0;
};

}  // namespace skep::meta
