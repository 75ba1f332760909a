#include "client/metastore/view_references.h"

#include <string>
#include <utility>
#include <vector>

#include <absl/strings/escaping.h>
#include <gtest/gtest.h>

#include "storage/base/text.h"

namespace skep::client {
namespace {

using ViewCases = std::vector<std::pair<std::string, std::string>>;

hive::Table ViewInWeb(const std::string& text) {
  hive::Table view;
  view.dbName = "web";
  view.viewOriginalText = text;
  return view;
}

// `sql` is the content of a JSON string.
hive::Table TrinoViewInWeb(const std::string& sql) {
  const std::string json = R"({"originalSql":")" + sql + R"(","catalog":"hive","schema":"s"})";
  hive::Table view = ViewInWeb("/* Presto View: " + absl::Base64Escape(json) + " */");
  view.viewExpandedText = "/* Presto View */";
  view.parameters["presto_view"] = "true";
  return view;
}

std::string NamesReadBy(const hive::Table& view) {
  const auto tables = TablesReadByView(view);
  return tables.ok() ? JoinText(*tables, " ", &TableName::ToString) : "unreadable";
}

TEST(TablesReadByView, FindsTablesAndNothingElseInHivesText) {
  for (const auto& [text, tables] :
       ViewCases{{"select `t`.`id` from `d`.`t`", "d.t"},
                 {"SELECT a.k, b.k FROM D.A a, b JOIN e.c ON f(a.k, b.k) = c.k, e.d",
                  "d.a e.c e.d web.b"},
                 {"SELECT * FROM (d.a JOIN (SELECT k, s FROM d.b) x ON 1 = 1), d.c", "d.a d.b d.c"},
                 {"SELECT (SELECT max(k) FROM d.a), k FROM d.b WHERE k IN (SELECT k FROM d.c)",
                  "d.a d.b d.c"},
                 {"SELECT 'from d.x', \"from d.y\" /* from d.z */ FROM d.a -- join d.w", "d.a"},
                 {"SELECT extract(year FROM a.day), a.k IS DISTINCT FROM a.s FROM d.a", "d.a"},
                 {"SELECT k, s FROM d.a GROUP BY k, s UNION ALL SELECT k, s FROM d.b SORT BY k, s",
                  "d.a d.b"},
                 {"SELECT * FROM d.a LATERAL VIEW explode(m) x AS k, v JOIN d.b", "d.a d.b"},
                 {"WITH a AS (SELECT * FROM a), b (k) AS (SELECT k FROM d.c) SELECT * FROM b, d.b",
                  "d.b d.c web.a"},
                 {"SELECT * FROM (WITH a AS (SELECT 1) SELECT * FROM a) x", ""},
                 {"SELECT * FROM (WITH a AS (SELECT 1) SELECT * FROM a) x, a", "web.a"},
                 {"SELECT * FROM d.a.snapshots, spark_catalog.d.b", "d.a d.b"},
                 {"SELECT 1 FROM )) ,", ""},
                 {"SELECT 'open FROM d.a", "unreadable"}})
    EXPECT_EQ(NamesReadBy(ViewInWeb(text)), tables) << text;
}

TEST(TablesReadByView, ReadsTrinosDefinition) {
  for (const auto& [sql, tables] : ViewCases{
           {R"(SELECT *\nFROM\n  (a\nINNER JOIN hive.d.b USING (k)))", "d.b s.a"},
           {R"(SELECT * FROM \"D\".\"a$partitions\" WHERE s LIKE 'a' ESCAPE '\\')", "d.a"},
           {"SELECT * FROM d.a, UNNEST(ARRAY[x, y]) WITH ORDINALITY u (k, n), d.b", "d.a d.b"},
           {"SELECT * FROM d.a JOIN d.b ON ARRAY[x, y] = z", "d.a d.b"},
           {"TABLE d.a", "d.a"}})
    EXPECT_EQ(NamesReadBy(TrinoViewInWeb(sql)), tables) << sql;
  hive::Table damaged = TrinoViewInWeb("");
  damaged.viewOriginalText = "/* Presto View: ? */";
  EXPECT_EQ(NamesReadBy(damaged), "unreadable");
}

TEST(TablesReadByView, PrefersWhatTheEngineHasRecorded) {
  hive::Table view = ViewInWeb("SELECT * FROM a");
  view.parameters["view.catalogAndNamespace.part.1"] = "spark";
  EXPECT_EQ(NamesReadBy(view), "spark.a");
  view.viewExpandedText = "SELECT * FROM `d`.`a`";
  EXPECT_EQ(NamesReadBy(view), "d.a");
  view.creationMetadata.tablesUsed = {"d.b"};
  EXPECT_EQ(NamesReadBy(view), "d.b");
}

}  // namespace
}  // namespace skep::client
