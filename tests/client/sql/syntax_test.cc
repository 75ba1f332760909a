#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "client/sql/syntax/literals.h"
#include "client/sql/syntax/script.h"
#include "client/sql/syntax/variables.h"
#include "storage/base/text.h"
#include "tests/support/testing/status_matchers.h"

namespace skep::sql {
namespace {

TEST(ScriptSplitter, EndsAStatementOnlyAtASemicolonOutsideQuotesAndComments) {
  const std::vector<std::pair<std::string, std::vector<std::string>>> cases = {
      {"a; b", {"a", "b"}},
      {";; a ;;", {"a"}},
      {"a ';' b; c", {"a ';' b", "c"}},
      {R"(a '\';'; b)", {R"(a '\';')", "b"}},
      {"a `;`; b", {"a `;`", "b"}},
      {"a -- ;\nb; c", {"a -- ;\nb", "c"}},
      {"a /* ;\n; */ b", {"a /* ;\n; */ b"}},
      {"-- nothing", {}}};
  for (const auto& [script, expected] : cases) {
    ScriptSplitter splitter;
    std::vector<std::string> found;
    for (const std::string_view line : SplitText(script, '\n')) {
      ASSERT_TRUE(splitter.AddLine(line).ok());
      while (const auto next = splitter.Next()) found.emplace_back(TrimBlanks(next->text));
    }
    if (const auto rest = splitter.Rest()) found.emplace_back(TrimBlanks(rest->text));
    EXPECT_EQ(found, expected) << script;
  }
}

TEST(SubstituteVariables, ReplacesKnownNamesAndRefusesUnknownOnesWithAPrefix) {
  const Variables variables = {{"hivevar:a", "1"}, {"hiveconf:b", "2"}};
  const std::vector<std::pair<std::string, std::string>> cases = {{"${hivevar:a}", "1"},
                                                                  {"'${a}${hiveconf:b}'", "'12'"},
                                                                  {"${other}", "${other}"},
                                                                  {"$a ${a", "$a ${a"}};
  for (const auto& [text, expected] : cases)
    EXPECT_THAT(SubstituteVariables(text, variables), testing::IsOkAndHolds(expected)) << text;
  EXPECT_THAT(SubstituteVariables("${hivevar:b}", variables),
              testing::HasReason(ErrorReason::kInvalidRequest));
}

TEST(ParseNumberLiteral, GivesHivesTypes) {
  const std::vector<std::pair<std::string, std::string>> cases = {{"2147483647", "int"},
                                                                  {"2147483648", "bigint"},
                                                                  {"1Y", "tinyint"},
                                                                  {"128Y", ""},
                                                                  {"1S", "smallint"},
                                                                  {"1L", "bigint"},
                                                                  {"12.5", "decimal(3,1)"},
                                                                  {"1e3", "double"},
                                                                  {"1.5D", "double"}};
  for (const auto& [text, type] : cases) {
    const std::optional<Expression> literal = ParseNumberLiteral(text, 0);
    EXPECT_EQ(literal ? literal->type.ToString() : "", type) << text;
  }
  EXPECT_EQ(NumberLength("1.5e-3+x"), 6U);
  EXPECT_EQ(NumberLength("2024_orders"), 0U);
}

}  // namespace
}  // namespace skep::sql
