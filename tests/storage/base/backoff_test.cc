#include "storage/base/backoff.h"

#include <gtest/gtest.h>

namespace skep {
namespace {

TEST(Backoff, GrowsToItsLimitAndStaysThere) {
  using std::chrono::milliseconds;
  const milliseconds first(50);
  const milliseconds longest(2'000);
  EXPECT_EQ(Backoff(0, first, longest), first);
  EXPECT_EQ(Backoff(3, first, longest), milliseconds(400));
  EXPECT_EQ(Backoff(2, first, longest, 1.5), milliseconds(112));
  EXPECT_EQ(Backoff(6, first, longest), longest);
  EXPECT_EQ(Backoff(INT64_MAX, first, longest), longest);
  EXPECT_EQ(Backoff(INT64_MAX, milliseconds(0), longest), milliseconds(0));
}

}  // namespace
}  // namespace skep
