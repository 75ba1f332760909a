#include "server/monitor/last_hour.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace skep::monitor {
namespace {

using ::testing::ElementsAre;

TEST(LastHourTest, AMinuteHasTheGrowthOfTotalsAndThePeakOfDeltas) {
  LastHour hour;
  hour.Note(3, 1, 9);
  hour.Note(5, 4, 2);
  hour.StartMinute();
  hour.Note(6, 4, 2);
  EXPECT_THAT(hour.commits, ElementsAre(5, 1));
  EXPECT_THAT(hour.lock_waits, ElementsAre(4, 0));
  EXPECT_THAT(hour.deltas, ElementsAre(9, 2));
}

TEST(LastHourTest, LockWaitsSurviveAReloadOfTheState) {
  LastHour hour;
  hour.Note(0, 10, 0);
  hour.Note(0, 2, 0);
  EXPECT_THAT(hour.lock_waits, ElementsAre(12));
}

TEST(LastHourTest, OlderMinutesAreForgotten) {
  LastHour hour;
  for (int64_t minute = 1; minute <= 100; ++minute) {
    hour.StartMinute();
    hour.Note(0, 0, minute);
  }
  ASSERT_EQ(hour.deltas.size(), 60);
  EXPECT_EQ(hour.deltas.front(), 41);
  EXPECT_EQ(hour.deltas.back(), 100);
}

}  // namespace
}  // namespace skep::monitor
