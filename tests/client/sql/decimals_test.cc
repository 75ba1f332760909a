#include "client/sql/translate/decimals.h"

#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

namespace skep::sql {
namespace {

TEST(Rescale, RoundsAsAskedAndRefusesWhatDoesNotFit) {
  const std::vector<std::tuple<int, Rounding, std::string>> cases = {
      {125, Rounding::kHalfUp, "1.3"},
      {-125, Rounding::kHalfUp, "-1.3"},
      {125, Rounding::kHalfEven, "1.2"},
      {135, Rounding::kHalfEven, "1.4"},
      {-129, Rounding::kDown, "-1.2"},
      {4, Rounding::kHalfUp, "0.0"},
      {995, Rounding::kHalfUp, "overflow"}};
  for (const auto& [hundredths, rounding, expected] : cases) {
    const std::optional<Int128> tenths = Rescale(hundredths, 2, 1, 2, rounding);
    EXPECT_EQ(tenths ? DecimalText(*tenths, 1) : "overflow", expected) << hundredths;
  }
}

TEST(DecimalResultType, IsHives) {
  const std::vector<std::tuple<std::string, char, std::string, std::string>> cases = {
      {"decimal(5,2)", '+', "decimal(4,3)", "decimal(7,3)"},
      {"decimal(5,2)", '*', "decimal(4,3)", "decimal(10,5)"},
      {"decimal(5,2)", '/', "decimal(4,3)", "decimal(13,7)"},
      {"decimal(5,2)", '%', "decimal(4,3)", "decimal(4,3)"},
      {"decimal(38,10)", '*', "decimal(38,10)", "decimal(38,6)"}};
  for (const auto& [left, operation, right, expected] : cases) {
    const HiveType result =
        LimitPrecision(UnlimitedResultType(operation, *ParseHiveType(left), *ParseHiveType(right)));
    EXPECT_EQ(result.ToString(), expected) << left << operation << right;
  }
}

}  // namespace
}  // namespace skep::sql
