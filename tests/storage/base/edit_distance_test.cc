#include "storage/base/edit_distance.h"

#include <string_view>

#include <gtest/gtest.h>

namespace skep {
namespace {

TEST(EditDistance, CountsASwapAsOneEditOnlyIfAsked) {
  const struct {
    std::string_view a, b;
    int64_t plain, with_swaps;
  } cases[] = {{"", "", 0, 0},
               {"", "abc", 3, 3},
               {"kitten", "sitting", 3, 3},
               {"ab", "ba", 2, 1},
               {"status", "tsatsu", 4, 2}};
  for (const auto& [a, b, plain, with_swaps] : cases) {
    EXPECT_EQ(EditDistance(a, b), plain) << a;
    EXPECT_EQ(EditDistance(b, a), plain) << a;
    EXPECT_EQ(EditDistance(a, b, /*swap_is_one_edit=*/true), with_swaps) << a;
  }
}

}  // namespace
}  // namespace skep
