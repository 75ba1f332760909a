#pragma once

#include <cstdint>
#include <map>
#include <span>

#include "server/state/events.h"

namespace skep::monitor {

// What has happened since the daemon started.
struct Activity {
  int64_t opened = 0;
  int64_t committed = 0;
  int64_t write_ids = 0;
  std::map<AbortCause, int64_t> aborted;
  std::map<CompactionState, int64_t> compactions;  // entries into each state
  CompactionBytes compacted;

  // Counts the events of a durable write batch, and logs those of transactions.
  void Record(std::span<const state::Event> events);
};

}  // namespace skep::monitor
