// The expected fence is that of docs/internals/fence.md.

#include "client/metastore/fence.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "client/metastore/table_import.h"
#include "tests/support/testing/status_matchers.h"

namespace skep::client {
namespace {

hive::Table OrcTableInHive(const std::string& type, const Properties& parameters) {
  hive::Table table;
  table.dbName = "db";
  table.tableName = "t";
  table.tableType = type;
  table.__set_parameters(parameters);
  table.sd.__set_location("file:/w/t");
  table.sd.inputFormat = "org.apache.hadoop.hive.ql.io.orc.OrcInputFormat";
  table.sd.outputFormat = "org.apache.hadoop.hive.ql.io.orc.OrcOutputFormat";
  table.sd.serdeInfo.serializationLib = "org.apache.hadoop.hive.ql.io.orc.OrcSerde";
  table.sd.cols.emplace_back().name = "k";
  table.sd.cols.back().type = "int";
  return table;
}

TEST(WithFence, ClosesEveryKindOfTableAndIsLiftedWithoutATrace) {
  const std::vector<hive::Table> tables = {
      OrcTableInHive("MANAGED_TABLE", {}),
      OrcTableInHive("MANAGED_TABLE", {{"transactional", "true"}, {"SOFT_DELETE", "true"}}),
      OrcTableInHive("MANAGED_TABLE", {{"no_auto_compaction", "false"}, {"no_cleanup", "false"}}),
      OrcTableInHive("EXTERNAL_TABLE", {{"EXTERNAL", "true"}, {"discover.partitions", "true"}}),
      OrcTableInHive("EXTERNAL_TABLE",
                     {{"external.table.purge", "TRUE"}, {"TRANSLATED_TO_EXTERNAL", "TRUE"}}),
      OrcTableInHive("EXTERNAL_TABLE", {{"table_type", "ICEBERG"}, {"storage_handler", "h"}})};
  for (const hive::Table& table : tables) {
    SCOPED_TRACE(::testing::PrintToString(table.parameters));
    const hive::Table fenced = WithFence(table, "first");
    EXPECT_EQ(fenced.tableType, "VIRTUAL_VIEW");
    EXPECT_NE(fenced.sd.outputFormat, table.sd.outputFormat);
    Properties heeded = fenced.parameters;
    std::erase_if(heeded, [](const auto& one) {
      return one.first.starts_with("skep.") || one.first.starts_with("compactor.") ||
             one.first == "transactional";
    });
    EXPECT_EQ(
        heeded,
        (Properties{{"EXTERNAL", "TRUE"}, {"no_auto_compaction", "true"}, {"no_cleanup", "true"}}));
    EXPECT_EQ(OwnerOfFence(fenced), "first");
    EXPECT_EQ(WithFence(fenced, "second"), WithFence(table, "second"));
    EXPECT_EQ(WithFence(fenced, ""), table);
  }
}

TEST(WithFence, OnlyMarksAView) {
  hive::Table view = OrcTableInHive("VIRTUAL_VIEW", {});
  view.__set_viewOriginalText("SELECT 1");
  const hive::Table fenced = WithFence(view, "first");
  EXPECT_EQ(WithFence(fenced, ""), view);
  view.parameters["skep.fence"] = "first";
  EXPECT_EQ(fenced, view);
}

TEST(DefinitionToImport, IsTheSameBehindASealedFence) {
  struct Case {
    hive::Table table;
    TableKind kind;
    bool owns_files;
  };
  const std::vector<Case> cases = {
      {OrcTableInHive("MANAGED_TABLE", {{"transactional", "TRUE"}}), TableKind::kFullAcid, false},
      {OrcTableInHive("MANAGED_TABLE",
                      {{"transactional", "true"}, {"transactional_properties", "insert_only"}}),
       TableKind::kInsertOnly,
       false},
      {OrcTableInHive("MANAGED_TABLE", {}), TableKind::kExternal, true},
      {OrcTableInHive("EXTERNAL_TABLE", {{"EXTERNAL", "TRUE"}}), TableKind::kExternal, false}};
  for (const Case& c : cases) {
    SCOPED_TRACE(::testing::PrintToString(c.table.parameters));
    SKEP_ASSERT_OK_AND_ASSIGN(const hive::CatalogTable plain, DefinitionToImport(c.table));
    EXPECT_EQ(plain.row.kind, c.kind);
    EXPECT_EQ(plain.row.location, "/w/t");
    EXPECT_EQ(plain.row.properties.contains(hive::kImportedManagedProperty), c.owns_files);
    // Earlier releases have stored these names in Hive.
    hive::Table sealed = WithFence(c.table, "first");
    sealed.parameters.insert({{"skep.fenced.location", std::exchange(sealed.sd.location, "")},
                              {"skep.fence.write.id", "7"},
                              {"skep.fence.table.id", "3"}});
    EXPECT_TRUE(IsSealed(sealed));
    EXPECT_EQ(WriteIdOfFence(sealed), 7);
    EXPECT_EQ(TableOfFence(sealed), TableId(3));
    SKEP_ASSERT_OK_AND_ASSIGN(const hive::CatalogTable behind, DefinitionToImport(sealed));
    EXPECT_TRUE(behind.row == plain.row);
  }
}

TEST(WithoutGuard, LeavesASourceOfHivesReplicationAsItIs) {
  for (const auto& [policies, is_source] : std::vector<std::pair<std::string, bool>>{
           {"has_moved_to_skep", false}, {"", false}, {"1,2", true}}) {
    hive::Database database;
    database.parameters["repl.source.for"] = policies;
    EXPECT_EQ(IsSourceOfReplication(database), is_source) << policies;
    EXPECT_EQ(WithoutGuard(database).parameters.empty(), !is_source) << policies;
  }
}

}  // namespace
}  // namespace skep::client
