#include "server/thrift/misread_definitions.h"

#include <string>
#include <tuple>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/base/text.h"

namespace skep::thrift {
namespace {

TEST(CheckTrinoReadsDefinition, NamesWhatTrinoWouldMisread) {
  const Properties escapes = {{"escape.delim", "\\"}};
  const Properties line_breaks = {{"escape.delim", "\\"}, {"serialization.escape.crlf", "true"}};
  const std::vector<std::tuple<FileFormat, std::string, Properties, std::string>> cases = {
      {FileFormat::kOrc, "s struct<firstName:string>", {}, ""},
      {FileFormat::kOrc, "k int", {{"skep.column.matching", "name"}}, "matched by name"},
      {FileFormat::kParquet, "k int", {}, ""},
      {FileFormat::kParquet, "k int", {{"skep.column.matching", "position"}}, "by position"},
      {FileFormat::kAvro, "s struct<name:string>", {}, ""},
      {FileFormat::kAvro, "s array<struct<firstName:string>>", {}, "capitals as NULL"},
      {FileFormat::kText, "m map<string,int>", {}, ""},
      {FileFormat::kText, "m map<int,int>", escapes, ""},
      {FileFormat::kText, "m array<map<int,char(2)>>", escapes, "split a map"},
      {FileFormat::kText, "k int", line_breaks, ""},
      {FileFormat::kText, "s string", line_breaks, "line breaks"}};
  for (const auto& [format, columns, properties, cause] : cases) {
    const absl::Status status = CheckTrinoReadsDefinition(
        {.format = format, .schema = {*ParseColumns(columns)}, .properties = properties});
    EXPECT_EQ(status.ok(), cause.empty()) << columns;
    EXPECT_THAT(MessageOf(status), ::testing::HasSubstr(cause)) << columns;
  }
}

}  // namespace
}  // namespace skep::thrift
