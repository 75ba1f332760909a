#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skep {

// A set of positive ids kept as maximal, disjoint, inclusive intervals: memory and cost follow the
// number of intervals, not of ids. They lie in one array, so it is built in ascending order and
// copied at once. Value type, thread-compatible.
class IdSet {
 public:
  struct Interval {
    int64_t first;
    int64_t last;
    friend bool operator==(const Interval&, const Interval&) = default;
  };

  IdSet() = default;
  IdSet(std::initializer_list<int64_t> ids) : IdSet(Of(ids)) {}
  template <class Ids>
  static IdSet Of(const Ids& ids) {
    IdSet set;
    for (const int64_t id : ids) set.Add(id);
    return set;
  }

  // O(1) at the end, else O(intervals). A range that ends before it begins is empty.
  void Add(int64_t id) { AddRange(id, id); }
  void AddRange(int64_t first, int64_t last);
  void RemoveAbove(int64_t high);
  // O(intervals of both).
  IdSet With(const IdSet& more) const;
  IdSet Without(const IdSet& gone) const;
  IdSet Intersect(const IdSet& other) const { return Without(Without(other)); }

  bool Contains(int64_t id) const;
  // Number of members within [first, last].
  int64_t CountWithin(int64_t first, int64_t last) const;
  int64_t Count() const { return CountWithin(INT64_MIN, INT64_MAX); }
  bool empty() const { return intervals_.empty(); }
  // No member lies outside of [first, last].
  bool LiesWithin(int64_t first, int64_t last) const {
    return empty() || (intervals_.front().first >= first && intervals_.back().last <= last);
  }

  const std::vector<Interval>& intervals() const { return intervals_; }  // ascending
  std::vector<int64_t> Ids() const;  // O(members): for sets that are known to be small

  friend bool operator==(const IdSet&, const IdSet&) = default;

 private:
  // The first interval that ends at or above `id`.
  std::vector<Interval>::const_iterator Reaching(int64_t id) const;

  std::vector<Interval> intervals_;
};

// "5,7-9"
std::string FormatRanges(const IdSet& ids);
// The reverse, for positive ids.
std::optional<IdSet> ParseRanges(std::string_view text);

}  // namespace skep
