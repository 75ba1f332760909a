#include "storage/table/column_mapping.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/base/text.h"

namespace skep::table {
namespace {

// The file's columns that give the table's, or the error message.
std::string MappedNames(const std::vector<Column>& file, const std::string& table) {
  const std::vector<Column> columns = *ParseColumns(table);
  const auto mapping = ColumnMapping::Make(file, columns, columns, "file");
  return mapping.ok() ? JoinText(mapping->file_names(), ",") : MessageOf(mapping.status());
}

TEST(ColumnMapping, NameAndPositionMustAgree) {
  std::vector<Column> file = *ParseColumns("a int, b int");
  EXPECT_EQ(MappedNames(file, "a int, b int, c int"), "a,b");
  for (const char* table : {"b int, a int", "a int, c int, b int", "b int"}) {
    EXPECT_THAT(MappedNames(file, table), ::testing::HasSubstr("`b` is column 2 in the file"));
  }
  file[1].name = "a";
  EXPECT_THAT(MappedNames(file, "a int"), ::testing::HasSubstr("named twice"));
}

TEST(ColumnMapping, UnnamedColumnsMustBeAPrefixOfTheTable) {
  const std::vector<Column> file = *ParseColumns("`_col0` int, `_col1` int");
  EXPECT_EQ(MappedNames(file, "a int, b int, c string"), "_col0,_col1");
  EXPECT_THAT(MappedNames(file, "b int"), ::testing::HasSubstr("which was dropped"));
  EXPECT_THAT(MappedNames(file, "a int, c string, b int"), ::testing::HasSubstr("`c` is int"));
  EXPECT_THAT(MappedNames(file, "`_col1` int, b int"), ::testing::HasSubstr("is column 2"));
}

}  // namespace
}  // namespace skep::table
