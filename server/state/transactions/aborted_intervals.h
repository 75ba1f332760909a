#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <absl/container/btree_map.h>

#include "storage/model/id_set.h"
#include "storage/model/txn.h"

namespace skep::state {

// Aborted ids of one sequence as maximal intervals of one cause, so that millions of aborts in a
// row cost one row. Says which row of the store each change touches. Value type.
class AbortedIntervals {
 public:
  struct Interval {
    int64_t first = 0;
    int64_t last = 0;
    AbortCause cause = AbortCause::kNone;
    friend bool operator==(const Interval&, const Interval&) = default;
  };
  struct Change {
    std::optional<int64_t> erase_first;  // key of an interval that went into `put`
    Interval put;
    friend bool operator==(const Change&, const Change&) = default;
  };

  // `id` must not be in the set.
  Change Add(int64_t id, AbortCause cause);
  // Removes the ids in [first, last]. Returns the intervals that held any, as they were.
  std::vector<Interval> Remove(int64_t first, int64_t last);
  // A row as the store has it; not joined with its neighbours.
  void Load(const Interval& interval);

  std::optional<AbortCause> CauseOf(int64_t id) const;
  int64_t count() const { return count_; }
  size_t interval_count() const { return intervals_.size(); }
  std::vector<Interval> Intervals() const { return IntervalsAfter(0); }
  // Members above `after`, ascending, at most `limit`.
  std::vector<int64_t> IdsAfter(int64_t after, int64_t limit) const;
  // The intervals that end above `after`, cut to begin above it.
  std::vector<Interval> IntervalsAfter(int64_t after) const;
  // Members in (after, high] without those in `without` (ascending).
  IdSet IdsUpTo(int64_t high, const std::vector<int64_t>& without, int64_t after = 0) const;

 private:
  struct Tail {
    int64_t last;
    AbortCause cause;
  };
  // The first interval that ends above `id`.
  absl::btree_map<int64_t, Tail>::const_iterator EndingAbove(int64_t id) const;

  absl::btree_map<int64_t, Tail> intervals_;  // by first
  int64_t count_ = 0;
};

}  // namespace skep::state
