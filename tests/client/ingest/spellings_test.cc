#include "client/ingest/spellings.h"

#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

#include "client/ingest/column_names.h"
#include "client/ingest/reading/reading.h"

namespace skep::ingest {
namespace {

TEST(NormalizeNumber, ReadsThousandsOnlyInGroupsOfThree) {
  const std::vector<std::tuple<std::string, std::string, std::string>> text_point_comma = {
      {"1,234.5", "1234.5", ""},
      {"1.234,5", "", "1234.5"},
      {"1,234", "1234", "1.234"},
      {"1 234", "1234", "1234"},
      {"12,34", "", "12.34"},
      {"1.2.3", "", ""},
      {"abc", "", ""}};
  for (const auto& [text, point, comma] : text_point_comma) {
    EXPECT_EQ(NormalizeNumber(text, DecimalMark::kPoint).value_or(""), point) << text;
    EXPECT_EQ(NormalizeNumber(text, DecimalMark::kComma).value_or(""), comma) << text;
  }
}

TEST(ParseSpelledTime, NeedsAnOrderOnlyWhereTheTextHasNone) {
  const std::vector<std::tuple<std::string, DateOrder, std::string>> cases = {
      {"01/02/2024", DateOrder::kDayFirst, "2024-02-01 00:00:00"},
      {"01/02/2024", DateOrder::kMonthFirst, "2024-01-02 00:00:00"},
      {"01/02/2024", DateOrder::kDetect, ""},
      {"2024/02/01", DateOrder::kDetect, "2024-02-01 00:00:00"},
      {"2024-02-01T12:00:00+02:00", DateOrder::kDetect, "2024-02-01 10:00:00"},
      {"30/02/2024", DateOrder::kDayFirst, ""},
      {"01/02/24", DateOrder::kDayFirst, ""}};
  size_t hint = 0;
  for (const auto& [text, order, expected] : cases) {
    std::string found;
    if (const auto time = ParseSpelledTime(text, order, &hint)) AppendTimestamp(*time, &found);
    EXPECT_EQ(found, expected) << text;
  }
}

TEST(FindColumnByName, IgnoresPunctuationUnlessThatIsAmbiguous) {
  const std::vector<Column> columns = {{"order_id"}, {"a b"}, {"a-b"}};
  const std::vector<std::pair<std::string, std::optional<size_t>>> cases = {
      {"ORDER_ID", 0}, {"Order ID", 0}, {"A-B", 2}, {"a.b", std::nullopt}, {"id", std::nullopt}};
  for (const auto& [name, index] : cases) EXPECT_EQ(FindColumnByName(columns, name), index) << name;
}

TEST(ChooseLayout, FindsTheDelimiterAndTheHeader) {
  const std::vector<std::tuple<std::string, char, size_t>> sample_delimiter_offset = {
      {"id,name\n1,a\n", ',', 0},
      {"id;name\n1,5;a\n", ';', 0},
      {"id\tname\n1\ta,b\n", '\t', 0},
      {"Report\nid|name\n1|a\n", '|', 7}};
  for (const auto& [sample, delimiter, offset] : sample_delimiter_offset) {
    const std::vector<Column> columns = {{"id"}, {"name"}};
    const Reading layout =
        ChooseLayout({"input", sample, 1, true, {}}, 0, columns, columns)->value_or(Reading());
    EXPECT_EQ(layout.first_row, (std::vector<std::string>{"id", "name"})) << sample;
    EXPECT_EQ(layout.parse.delimiter, delimiter) << sample;
    EXPECT_EQ(layout.first_row_begin, offset) << sample;
  }
}

}  // namespace
}  // namespace skep::ingest
