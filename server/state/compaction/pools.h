#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <absl/synchronization/mutex.h>
#include <absl/time/time.h>

#include "storage/base/clock.h"
#include "storage/model/rows.h"

namespace skep::state {

// Whether the hours and the budget of its pool apply to it. Nobody is waiting for such work.
inline bool CanWait(const CompactionRow& row) {
  return row.initiator == "initiator" || row.initiator == "replication";
}

inline bool IsAutomaticRebalance(const CompactionRow& row) {
  return row.type == CompactionType::kRebalance && CanWait(row);
}

// The hours and the budgets of the pools of workers. Pools are named in any form. Thread-safe.
class Pools {
 public:
  // Takes the settings compactor.hours and compactor.budget, whose entries are
  // "[POOL=]22:00-06:00 Europe/Berlin" and "[POOL=]50MiB". Those without a pool are for the pools
  // that have none of their own. False: an entry is invalid, and nothing has changed.
  bool Configure(const std::vector<std::string>& hours, const std::vector<std::string>& budgets);

  // The first moment from `now` on at which a clock in their zone shows one of the pool's hours.
  Timestamp NextStart(std::string_view pool, Timestamp now) const;
  int64_t BudgetOf(std::string_view pool) const;  // bytes per second; 0: none
  bool IsLimited(std::string_view pool) const;    // by hours or a budget
  bool Limits(const CompactionRow& row) const { return CanWait(row) && IsLimited(row.pool); }

  // Charges the pool's budget. Returns how long to pause before reading or writing these bytes.
  std::chrono::milliseconds Spend(std::string_view pool, int64_t bytes, MonoTime now);

 private:
  struct Hours {
    int64_t from = 0;  // minutes after midnight
    int64_t length = 0;
    absl::TimeZone zone;
  };

  mutable absl::Mutex mutex_;
  // By canonical pool, or "*".
  std::map<std::string, std::vector<Hours>> hours_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, int64_t> budgets_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, MonoTime> spent_until_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace skep::state
