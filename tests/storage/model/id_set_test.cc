#include "storage/model/id_set.h"

#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/base/random.h"

namespace skep {
namespace {

using ::testing::ElementsAre;

TEST(IdSet, MergesWhatTouches) {
  IdSet set;
  set.AddRange(1, 3);
  set.AddRange(7, 9);
  set.AddRange(4, 6);
  EXPECT_THAT(set.intervals(), ElementsAre(IdSet::Interval{1, 9}));
}

TEST(IdSet, RemovingFromTheMiddleSplits) {
  IdSet set;
  set.AddRange(1, 9);
  set = set.Without({4, 5});
  EXPECT_THAT(set.intervals(), ElementsAre(IdSet::Interval{1, 3}, IdSet::Interval{6, 9}));
  EXPECT_EQ(set.CountWithin(2, 7), 4);
}

TEST(IdSet, AgreesWithASetOfIds) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    SeededRandom random(seed);
    IdSet set;
    std::set<int64_t> model;
    for (int step = 0; step < 60; ++step) {
      const auto below = [&](uint64_t end) {
        return static_cast<int64_t>(random.NextUint64() % end);
      };
      const int64_t first = 1 + below(40);
      const int64_t last = first + below(8);
      std::set<int64_t> other;
      for (int i = 0; i < 20; ++i) other.insert(1 + below(48));
      switch (below(5)) {
        case 0:
          set = set.Without(IdSet::Of(other));
          for (const int64_t id : other) model.erase(id);
          break;
        case 1:
          set = set.With(IdSet::Of(other));
          model.merge(other);
          break;
        case 2:
          set.RemoveAbove(last);
          model.erase(model.upper_bound(last), model.end());
          break;
        default:
          set.AddRange(first, last);
          for (int64_t id = first; id <= last; ++id) model.insert(id);
      }
      ASSERT_EQ(set, IdSet::Of(model)) << "intervals are maximal";
      ASSERT_EQ(set.Ids(), std::vector<int64_t>(model.begin(), model.end()));
      ASSERT_EQ(set.Count(), static_cast<int64_t>(model.size()));
      ASSERT_EQ(set.Contains(first), model.contains(first));
    }
  }
}

TEST(IdSet, ReachesTheLastId) {
  IdSet all;
  all.AddRange(1, INT64_MAX);
  EXPECT_EQ(all.With({INT64_MAX}).Count(), INT64_MAX);
  EXPECT_THAT(all.Without(all.Without({7, INT64_MAX})).Ids(), ElementsAre(7, INT64_MAX));
}

}  // namespace
}  // namespace skep
