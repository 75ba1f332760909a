#pragma once

#include <chrono>
#include <string>

#include "server/monitor/overview.h"
#include "storage/model/errors.h"

namespace skep::monitor {

inline Overview HealthyOverview() {
  Overview overview;
  overview.now = Timestamp(std::chrono::days(20'000));
  overview.daemon.warehouse_roots = {"/warehouse"};
  overview.daemon.cleaner = true;
  overview.daemon.workers = 1;
  return overview;
}

inline CompactionRow CompactionOfOrders(int64_t id,
                                        const std::string& partition,
                                        CompactionState state) {
  CompactionRow row;
  row.id = CompactionId(id);
  row.name = {"sales", "orders"};
  row.partition = partition;
  row.state = state;
  return row;
}

// A partition of sales.orders has lost a file, and its compaction has failed for that.
inline void LoseFile(Overview& overview, const std::string& partition) {
  const std::string message = partition + "/bucket_00000 is missing";
  overview.concerns.push_back({.kind = state::TableConcern::Kind::kDamaged,
                               .table = {"sales", "orders"},
                               .partition = partition,
                               .damage = MakeError(ErrorReason::kCorruptFile, message)});
  overview.failures.push_back(
      CompactionOfOrders(std::ssize(overview.failures) + 1, partition, CompactionState::kFailed));
  overview.failures.back().error = message;
}

}  // namespace skep::monitor
