#include "storage/model/hive/hive_value.h"

#include <array>
#include <functional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace skep {
namespace {

struct ValueCase {
  std::string text;
  std::array<std::optional<int64_t>, 3> plain_exact_hive;
};

constexpr std::nullopt_t kRefused = std::nullopt;

void ExpectValues(
    const std::vector<ValueCase>& cases,
    const std::function<std::optional<int64_t>(std::string_view, Strictness)>& parse) {
  for (const auto& [text, expected] : cases) {
    for (const Strictness how : {Strictness::kPlain, Strictness::kExact, Strictness::kAsHive}) {
      const auto index = static_cast<size_t>(how);
      EXPECT_EQ(parse(text, how), expected.at(index)) << "'" << text << "', strictness " << index;
    }
  }
}

TEST(HiveValue, Integers) {
  ExpectValues({{"007", {7, 7, 7}},
                {"-9223372036854775808", {INT64_MIN, INT64_MIN, INT64_MIN}},
                {"9223372036854775808", {}},
                {"+1", {kRefused, 1, 1}},
                {"1e2", {kRefused, 100, kRefused}},
                {"3.0", {kRefused, 3, 3}},
                {"-3.9", {kRefused, kRefused, -3}},
                {"+-1", {}},
                {"", {}}},
               ParseIntegerValue);
}

TEST(HiveValue, Decimals) {
  ExpectValues({{"12.5", {1250, 1250, 1250}},
                {"-.500", {-50, -50, -50}},
                {" 1 ", {kRefused, 100, 100}},
                {"125E-1", {kRefused, 1250, 1250}},
                {"-1.005", {kRefused, kRefused, -101}},
                {"99.994", {kRefused, kRefused, 9999}},
                {"99.995", {}},
                {"1e9999", {}},
                {"1.2.3", {}},
                {".", {}}},
               [](std::string_view text, Strictness how) -> std::optional<int64_t> {
                 return ParseDecimalValue(text, 4, 2, how);
               });
}

TEST(HiveValue, Dates) {
  ExpectValues({{"1970-01-05", {4, 4, 4}},
                {"1970-1-5", {kRefused, 4, 4}},
                {" 1970-01-05", {kRefused, 4, 4}},
                {"1970-01-05 00:00:00", {kRefused, 4, 4}},
                {"1969-12-31 23:59:59", {kRefused, kRefused, -1}},
                {"1970-02-29", {}},
                {"0000-01-01", {}}},
               [](std::string_view text, Strictness how) -> std::optional<int64_t> {
                 return ParseDateValue(text, how);
               });
}

}  // namespace
}  // namespace skep
