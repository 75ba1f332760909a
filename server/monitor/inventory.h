#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/duties/command_port.h"
#include "server/duties/needs.h"
#include "server/state/trash/space_commands.h"

namespace skep::monitor {

struct PartitionNeed {
  TableName table;
  std::string partition;
  duties::Need need;
};

// The head of what `skepctl explain compaction` ranks.
struct Ranking {
  static constexpr size_t kLeaders = 20;

  Timestamp time{};  // at which it was begun; zero before the first one
  std::vector<PartitionNeed> most_deltas;
  std::vector<PartitionNeed> due;  // the costliest for readers first
  int64_t due_count = 0;           // of all partitions that are not held back, as are the bytes
  int64_t rewrite_bytes = 0;
  // Some of their partitions may be missing, because their files are still being recorded.
  std::vector<TableName> unrecorded;
};

// Blocks, but holds the loop only for some partitions at a time.
absl::StatusOr<Ranking> RankPartitions(duties::CommandPort& port,
                                       const duties::InitiatorRules& rules,
                                       const std::atomic<bool>& cancelled);

// What the warehouse holds.
struct Inventory {
  struct Table {
    state::StoredTable stored;
    int64_t trash_bytes = 0;
  };
  std::vector<Table> tables = {};  // the live ones, largest first
  int64_t bytes = 0;
  int64_t trash_bytes = 0;  // also of dropped and external tables
  std::optional<int64_t> trash_limit;
  Ranking ranking;
};

}  // namespace skep::monitor
