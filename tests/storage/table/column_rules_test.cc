#include "storage/table/catalog/column_rules.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/model/errors.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::table {
namespace {

ChangedColumns ChangeOf(const TableRow& row, const std::string& columns) {
  return InferColumnChange(row.schema.columns, *ParseColumns(columns));
}

// An empty `refusal` means that the change is allowed.
void ExpectRefusal(const absl::Status& status, const std::string& refusal) {
  EXPECT_EQ(status.ok(), refusal.empty()) << status;
  EXPECT_THAT(MessageOf(status), ::testing::HasSubstr(refusal));
}

TEST(InferColumnChange, FollowsNamesAndThenPlaces) {
  const TableRow row{.schema = {*ParseColumns("a int, b int")}};
  const std::vector<std::pair<std::string, std::vector<std::optional<size_t>>>> cases = {
      {"a int, b int, c int", {0, 1, std::nullopt}},
      {"b int, a int", {1, 0}},
      {"c int, b int", {0, 1}},
      {"c int, a int", {std::nullopt, 0}},
      {"b int", {1}}};
  for (const auto& [columns, origins] : cases)
    EXPECT_EQ(ChangeOf(row, columns).origins, origins) << columns;
}

TEST(CheckColumnTypes, AllowsWideningExceptOfBucketAndSortColumns) {
  const TableRow row{.schema = {*ParseColumns("b int, s int, v int, t string"), {}, {{"b"}, 2}},
                     .properties = {{std::string(kSortedByProperty), "s DESC"}}};
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"b int, s int, v bigint, t string, n int", ""},
      {"s int, b int, w int", ""},
      {"b int, s int, v smallint, t string", "`v` is int, and smallint may not hold"},
      {"b int, s int, v varchar(2), t string", "choose string"},
      {"b bigint, s int, v int, t string", "sorted by `b`"},
      {"b int, r int, v int, t string", "sorted by `s`"},
      {"b int, v int, t string", "sorted by `s`"}};
  for (const auto& [columns, refusal] : cases) {
    SCOPED_TRACE(columns);
    ExpectRefusal(CheckColumnTypes(row, ChangeOf(row, columns)), refusal);
  }
}

TEST(CheckConstrainedColumns, KeepsTheColumnsOfEnabledConstraints) {
  TableRow row{.schema = {*ParseColumns("a int, b int")},
               .constraints = {{.kind = TableConstraint::Kind::kNotNull, .columns = {"b"}}}};
  row.constraints[0].enabled = true;
  ExpectRefusal(CheckConstrainedColumns(row, ChangeOf(row, "a int, c int")), "");
  ExpectRefusal(CheckConstrainedColumns(row, ChangeOf(row, "a int")), "names `b`");
  row.constraints[0].enabled = false;
  ExpectRefusal(CheckConstrainedColumns(row, ChangeOf(row, "a int")), "");
}

TEST(CheckConstrainedColumns, KeepsTheNamesInACheck) {
  const std::vector<std::pair<std::string, bool>> cases = {{"a>0", true},
                                                           {"abs(A) > 0", true},
                                                           {"`a` > 0", true},
                                                           {"'\\'' <> a", true},
                                                           {"b /* b's */ > a", true},
                                                           {"b -- b's\n> a", true},
                                                           {"abs(a_1) > 0", false},
                                                           {"`a``b` > `x a`", false},
                                                           {"b IN ('a', \"it's a\")", false},
                                                           {"b > 0 /* a", false},
                                                           {"b = 'a\\", false}};
  for (const auto& [expression, mentions] : cases) {
    SCOPED_TRACE(expression);
    TableRow row{
        .schema = {*ParseColumns("a int, b int")},
        .constraints = {{.kind = TableConstraint::Kind::kCheck, .expression = expression}}};
    row.constraints[0].enabled = true;
    ExpectRefusal(CheckConstrainedColumns(row, ChangeOf(row, "c int, b int")),
                  mentions ? "names `a`" : "");
  }
}

}  // namespace
}  // namespace skep::table
