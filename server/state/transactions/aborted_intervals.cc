#include "server/state/transactions/aborted_intervals.h"

#include <algorithm>
#include <iterator>
#include <limits>

namespace skep::state {

AbortedIntervals::Change AbortedIntervals::Add(int64_t id, AbortCause cause) {
  ++count_;
  Change change{std::nullopt, {id, id, cause}};
  auto next = intervals_.upper_bound(id);
  if (next != intervals_.end() && next->first == id + 1 && next->second.cause == cause) {
    change.erase_first = next->first;
    change.put.last = next->second.last;
    next = intervals_.erase(next);
  }
  if (next != intervals_.begin()) {
    const auto before = std::prev(next);
    if (before->second.last == id - 1 && before->second.cause == cause) {
      change.put.first = before->first;
    }
  }
  intervals_[change.put.first] = {change.put.last, cause};
  return change;
}

absl::btree_map<int64_t, AbortedIntervals::Tail>::const_iterator AbortedIntervals::EndingAbove(
    int64_t id) const {
  const auto next = intervals_.upper_bound(id);
  return next != intervals_.begin() && std::prev(next)->second.last > id ? std::prev(next) : next;
}

std::vector<AbortedIntervals::Interval> AbortedIntervals::Remove(int64_t first, int64_t last) {
  std::vector<Interval> touched;
  for (auto it = EndingAbove(first - 1); it != intervals_.end() && it->first <= last; ++it) {
    touched.push_back({it->first, it->second.last, it->second.cause});
  }
  for (const Interval& old : touched) {
    intervals_.erase(old.first);
    count_ -= old.last - old.first + 1;
    if (old.first < first) Load({old.first, first - 1, old.cause});
    if (old.last > last) Load({last + 1, old.last, old.cause});
  }
  return touched;
}

void AbortedIntervals::Load(const Interval& interval) {
  // Rows come in order.
  intervals_.insert_or_assign(
      intervals_.end(), interval.first, Tail{interval.last, interval.cause});
  count_ += interval.last - interval.first + 1;
}

std::optional<AbortCause> AbortedIntervals::CauseOf(int64_t id) const {
  const auto next = intervals_.upper_bound(id);
  if (next == intervals_.begin()) return std::nullopt;
  const Tail& tail = std::prev(next)->second;
  if (id > tail.last) return std::nullopt;
  return tail.cause;
}

std::vector<AbortedIntervals::Interval> AbortedIntervals::IntervalsAfter(int64_t after) const {
  std::vector<Interval> out;
  for (auto it = EndingAbove(after); it != intervals_.end(); ++it) {
    out.push_back({std::max(it->first, after + 1), it->second.last, it->second.cause});
  }
  return out;
}

std::vector<int64_t> AbortedIntervals::IdsAfter(int64_t after, int64_t limit) const {
  std::vector<int64_t> out;
  if (after == std::numeric_limits<int64_t>::max()) return out;  // a page token somebody made up
  auto it = intervals_.upper_bound(after);
  if (it != intervals_.begin()) --it;
  for (; it != intervals_.end(); ++it) {
    for (int64_t id = std::max(it->first, after + 1); id <= it->second.last; ++id) {
      if (static_cast<int64_t>(out.size()) >= limit) return out;
      out.push_back(id);
    }
  }
  return out;
}

IdSet AbortedIntervals::IdsUpTo(int64_t high,
                                const std::vector<int64_t>& without,
                                int64_t after) const {
  IdSet ids;
  for (auto it = EndingAbove(after); it != intervals_.end() && it->first <= high; ++it) {
    ids.AddRange(std::max(it->first, after + 1), std::min(it->second.last, high));
  }
  if (without.empty()) return ids;
  return ids.Without(IdSet::Of(without));
}

}  // namespace skep::state
