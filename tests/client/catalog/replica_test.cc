// The expected results are those of docs/replicas.md.

#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "client/catalog/replica/partition_plan.h"
#include "client/catalog/replica/source_snapshot.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "tests/client/catalog/sample_tree.h"

namespace skep::client {
namespace {

// One site's state of a partition. Each directory has one file.
struct Site {
  std::vector<std::string> directories;
  ValidIds ids;
  int64_t file_size = 1;

  FileRecord Record() const {
    FileRecord record;
    for (const std::string& name : directories) {
      record.files[name + "/000000_0"] = file_size;
      if (name.find("_v") != name.npos) record.files[name + "/"] = kReplicatedOutput;
    }
    return record;
  }
};

// The round's transaction on the target is 50. On the source, 11 is open.
std::string PlanOfRound(const Site& source, const Site& replica, bool is_dropped = false) {
  SampleTree tree(Transformed(source.directories, [](auto& name) { return name + "/000000_0"; }));
  PartitionPlanner::Options options{.source_ids = {.ids = source.ids},
                                    .source_txns = {.ids = ValidIds{.high = 12, .open = {11}}},
                                    .replica_ids = {.ids = replica.ids},
                                    .txn = TxnId(50)};
  options.source.kind = TableKind::kInsertOnly;
  options.source.format = FileFormat::kText;
  options.source.location = tree.path();
  const PartitionPlanner planner(tree.fs(), options);
  FileRecord recorded = source.Record();
  std::erase_if(recorded.files,
                [](auto& file) { return file.first.find("_v11") != file.first.npos; });
  const auto plan =
      is_dropped ? planner.PlanDrop(replica.Record()) : planner.Plan(recorded, replica.Record());
  if (!plan.ok())
    return MetadataOf(plan.status()).contains(kDivergedKey) ? "stop" : MessageOf(plan.status());
  const auto shown = [](const PlannedDirectory& dir) {
    return (dir.source.empty() ? "empty " : "") + dir.name +
           (dir.inputs.empty() ? "" : " for " + JoinText(dir.inputs, " "));
  };
  return JoinText(plan->directories, ", ", shown) + (plan->mixes_writes ? "; mixed" : "");
}

TEST(PartitionPlanner, CopiesWhatTheSourceReadsAndStopsBeforeALoss) {
  const std::string one = "delta_1_1_0";
  const std::string two = "delta_2_2_0";
  struct Case {
    std::string name;
    Site source;
    Site replica;
    std::string plan;
  };
  const std::vector<Case> cases = {
      {"a new replica", {{one, two}, {2}}, {}, "delta_1_1_0, delta_2_2_0"},
      {"nothing is new", {{one}, {2}}, {{one}, {1}}, ""},
      {"a new write", {{one, two}, {2}}, {{one}, {1}}, "delta_2_2_0"},
      {"an open write", {{one, two}, {2, {1}}}, {}, "delta_2_2_0"},
      {"an aborted write", {{one, two}, {2, {}, {1}}}, {}, "delta_2_2_0"},
      {"a write after the snapshot", {{one, two}, {1}}, {}, "delta_1_1_0"},
      {"a late commit", {{one, two}, {2}}, {{two}, {2, {1}}}, "delta_1_1_0"},
      {"an overwrite", {{one, "base_2"}, {2}}, {{one}, {1}}, "base_2"},
      {"an output appears with the round's commit",
       {{one, two, "base_2_v9"}, {2}},
       {{one, two}, {2}},
       "base_0000002_v0000050 for delta_1_1_0 delta_2_2_0"},
      {"an output that was copied before", {{"base_2_v9"}, {2}}, {{"base_2_v40"}, {2}}, ""},
      {"an output whose transaction is open",
       {{one, two, "base_2_v11"}, {2}},
       {{one}, {1}},
       "delta_2_2_0"},
      {"a merged delta gets Hive 4's name",
       {{"delta_1_2"}, {2}},
       {{one, two}, {2}},
       "delta_0000001_0000002_v0000050 for delta_1_1_0 delta_2_2_0"},
      {"a merged delta of an old and a new write",
       {{"delta_1_2_v9"}, {2}},
       {{one}, {1}},
       "delta_0000001_0000002_v0000050 for delta_1_1_0; mixed"},
      {"dropped by write 2, and written again",
       {{"delta_3_3_0"}, {3}},
       {{one}, {1}},
       "delta_3_3_0, empty base_0000002"},
      {"the source has lost a write", {{two}, {2}}, {{one, two}, {2}}, "stop"},
      {"the source has lost a write, and has a new one",
       {{two, "delta_3_3_0"}, {3}},
       {{one, two}, {2}},
       "stop"},
      {"the source has another file of the same name", {{one}, {1}}, {{one}, {1}, 2}, "stop"},
      {"the source has undone a compaction", {{one, two}, {2}}, {{"base_2_v40"}, {2}}, "stop"}};
  for (const Case& c : cases) EXPECT_EQ(PlanOfRound(c.source, c.replica), c.plan) << c.name;
}

TEST(PartitionPlanner, EmptiesADroppedPartitionOnlyWithANewCommittedWriteId) {
  const Site replica{{"delta_1_1_0"}, {2}};
  const std::vector<std::pair<ValidIds, std::string>> cases = {{{3}, "empty base_0000003"},
                                                               {{4, {3}}, "empty base_0000004"},
                                                               {{4, {}, {3}}, "empty base_0000004"},
                                                               {{3, {3}}, "stop"},
                                                               {{2}, "stop"}};
  for (const auto& [ids, plan] : cases)
    EXPECT_EQ(PlanOfRound({{}, ids}, replica, /*is_dropped=*/true), plan) << ids.high;
}

TEST(SourceSnapshot, HasLostATransactionThatItsRunNeverReached) {
  const SourceSnapshot source{.run = 8, .last_txns = {{7, TxnId(20)}, {8, TxnId(30)}}};
  struct Case {
    int64_t run;
    int64_t shown;
    bool is_lost;
  };
  for (const Case& c : {Case{7, 20, false},
                        Case{7, 21, true},  // although the next run has given out that id
                        Case{8, 30, false},
                        Case{8, 31, true},
                        Case{9, 1, true},
                        Case{0, 99, false}})
    EXPECT_EQ(source.HasLost(c.run, TxnId(c.shown)), c.is_lost) << c.run << " " << c.shown;
}

TEST(SourceSnapshot, DefinesAReplicaWithoutWhatBelongsToTheSource) {
  const auto key_to = [](const std::string& parent) {
    return TableConstraint{
        .name = parent, .kind = TableConstraint::Kind::kForeignKey, .parent = {"db", parent}};
  };
  const SourceSnapshot source{.copied = {{"db", "t"}, {"db", "copied"}}};
  const TableRow row = source.Definition(
      {.name = {"db", "t"},
       .location = "/source/t",
       .properties = {{"comment", "c"}, {"_meta.statistics", "s"}, {kReplicaProperty, "r"}},
       .constraints = {{.name = "pk"}, key_to("copied"), key_to("other")}});
  EXPECT_EQ(row.location, "");
  EXPECT_EQ(row.properties, (Properties{{"comment", "c"}}));
  EXPECT_EQ(JoinText(row.constraints, " ", [](auto& one) { return one.name; }), "pk copied");
}

}  // namespace
}  // namespace skep::client
