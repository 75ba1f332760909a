#include "storage/model/id_set.h"

#include <algorithm>

#include "storage/base/text.h"

namespace skep {

std::vector<IdSet::Interval>::const_iterator IdSet::Reaching(int64_t id) const {
  return std::ranges::lower_bound(intervals_, id, {}, &Interval::last);
}

void IdSet::AddRange(int64_t first, int64_t last) {
  if (first > last) return;
  if (empty() || intervals_.back().last < first - 1) return intervals_.push_back({first, last});
  // Everything that overlaps or touches [first, last] melts into it.
  const auto begin = Reaching(first - 1);
  auto end = begin;
  for (; end != intervals_.end() && end->first - 1 <= last; ++end) {
    first = std::min(first, end->first);
    last = std::max(last, end->last);
  }
  intervals_.insert(intervals_.erase(begin, end), {first, last});
}

void IdSet::RemoveAbove(int64_t high) {
  while (!empty() && intervals_.back().first > high) intervals_.pop_back();
  if (!empty()) intervals_.back().last = std::min(intervals_.back().last, high);
}

IdSet IdSet::With(const IdSet& more) const {
  IdSet all;
  auto other = more.intervals_.begin();
  const auto add_others_up_to = [&](int64_t id) {
    for (; other != more.intervals_.end() && other->first <= id; ++other)
      all.AddRange(other->first, other->last);
  };
  for (const Interval& own : intervals_) {
    add_others_up_to(own.first);
    all.AddRange(own.first, own.last);
  }
  add_others_up_to(INT64_MAX);
  return all;
}

IdSet IdSet::Without(const IdSet& gone) const {
  IdSet left;
  auto hole = gone.intervals_.begin();
  for (const Interval& own : intervals_) {
    int64_t next = own.first;
    for (; hole != gone.intervals_.end() && hole->last < own.last; ++hole) {
      left.AddRange(next, hole->first - 1);
      next = std::max(next, hole->last + 1);
    }
    left.AddRange(next,
                  hole == gone.intervals_.end() ? own.last : std::min(own.last, hole->first - 1));
  }
  return left;
}

bool IdSet::Contains(int64_t id) const {
  const auto it = Reaching(id);
  return it != intervals_.end() && it->first <= id;
}

int64_t IdSet::CountWithin(int64_t first, int64_t last) const {
  int64_t count = 0;
  for (auto it = Reaching(first); it != intervals_.end() && it->first <= last; ++it) {
    count += std::min(last, it->last) - std::max(first, it->first) + 1;
  }
  return count;
}

std::vector<int64_t> IdSet::Ids() const {
  std::vector<int64_t> ids;
  for (const Interval& interval : intervals_) {
    for (int64_t id = interval.first - 1; id < interval.last;) ids.push_back(++id);
  }
  return ids;
}

std::string FormatRanges(const IdSet& ids) {
  return JoinText(ids.intervals(), ",", [](const IdSet::Interval& one) {
    return std::to_string(one.first) + (one.last > one.first ? "-" + std::to_string(one.last) : "");
  });
}

std::optional<IdSet> ParseRanges(std::string_view text) {
  IdSet ids;
  for (const std::string_view range : SplitText(text, ',')) {
    const int64_t first = ParseInt64(range.substr(0, range.find('-'))).value_or(0);
    const int64_t last = ParseInt64(range.substr(range.find('-') + 1)).value_or(0);
    if (first < 1 || last < first || last == INT64_MAX) return std::nullopt;
    ids.AddRange(first, last);
  }
  return ids;
}

}  // namespace skep
