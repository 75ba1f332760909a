// dump, check, compact-dir and trash on tables that Hive wrote, tidy and untidy.
#include <filesystem>
#include <fstream>
#include <map>

#include "client/cli/output/exit_codes.h"
#include "client/table/local/compact_copy.h"
#include "storage/trash/trash.h"
#include "tests/client/cli/world.h"
#include "tests/support/testing/fault_fs.h"
#include "tests/support/testing/fixture_root.h"
#include "tests/support/testing/status_matchers.h"
#include "tests/support/testing/temp_dir.h"

namespace skep::cli::local_tables_test {
namespace {

namespace stdfs = std::filesystem;
using ::testing::AllOf;
using ::testing::HasSubstr;

constexpr char kSimple[] = "4.1.0/a-unbucketed";  // (id, name, v)
constexpr char kPartitioned[] = "4.1.0/c-multi-insert";
constexpr char kInsertOnly[] = "4.1.0/f-insert-only-orc/1-inserts";
constexpr char kPlainFile[] =
    "4.1.0/h-converted-unbucketed/1-converted/table/000000_0";  // (id, name)

std::string Contents(const stdfs::path& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path, std::ios::binary).rdbuf();
  return bytes.str();
}

std::map<std::string, std::string> Tree(const stdfs::path& dir) {
  std::map<std::string, std::string> tree;
  for (const auto& entry : stdfs::recursive_directory_iterator(dir)) {
    tree[entry.path()] = entry.is_directory() ? "" : Contents(entry.path());
  }
  return tree;
}

void CopyWritable(const stdfs::path& from, const stdfs::path& to) {
  if (stdfs::is_directory(from)) {
    for (const auto& entry : stdfs::directory_iterator(from))
      CopyWritable(entry.path(), to / entry.path().filename());
    return;
  }
  stdfs::create_directories(to.parent_path());
  std::ofstream(to, std::ios::binary) << Contents(from);
}

class LocalTables : public ::testing::Test {
 protected:
  void SetUp() override {
    SKEP_REQUIRE_FIXTURES();
    hive = testing::Fixture("hive-written");
  }
  void Load(const std::string& name) {
    stdfs::remove_all(table);
    stdfs::remove_all(output);
    CopyWritable(hive / name / "table", table);
    ddl = hive / name / "ddl.sql";
  }
  void AddPlainFile(const std::string& name) { CopyWritable(hive / kPlainFile, table / name); }
  std::string Rows(const std::string& dir, std::vector<std::string> arguments = {}) {
    arguments.insert(arguments.begin(), {"dump", dir});
    EXPECT_EQ(world.Run(arguments), kDone) << world.err;
    return world.out;
  }
  int CompactDir(std::vector<std::string> arguments = {}) {
    arguments.insert(arguments.begin(), {"compact-dir", table, "--output", output});
    return world.Run(arguments);
  }
  void ExpectProblem(const std::string& dir, const std::string& text) {
    EXPECT_EQ(world.Run({"check", dir}), kProblemsFound) << world.err;
    EXPECT_THAT(world.out, HasSubstr(text));
  }
  void ExpectRefusal(const std::string& text, const std::vector<std::string>& arguments = {}) {
    const auto before = Tree(temp.path());
    EXPECT_NE(CompactDir(arguments), kDone);
    EXPECT_THAT(world.err, HasSubstr(text));
    EXPECT_TRUE(Tree(temp.path()) == before);
  }

  ToolWorld world;
  testing::TempDir temp;
  stdfs::path hive;
  stdfs::path table = temp / "table";
  stdfs::path output = temp / "output";
  std::string ddl;
};

TEST_F(LocalTables, CompactedCopyHasTheSameRowsAndIds) {
  for (const char* name : {kSimple,
                           "4.1.0/b-part-int-date",
                           "4.1.0/c-multi-insert-2nd-table",
                           "4.1.0/d-truncate/1-truncated",
                           "4.1.0/e-minor-major-mr/5-major-cleaned",
                           "4.1.0/h-converted-unbucketed/1-converted",
                           "3.1.3/i-load-data/2-writes"}) {
    for (const std::string naming : {"hive3", "hive4"}) {
      SCOPED_TRACE(name + (" " + naming));
      Load(name);
      const auto before = Tree(table);
      ASSERT_EQ(CompactDir({"--naming", naming, "--json"}), kDone) << world.err;
      const Json reply = Json::parse(world.out);
      EXPECT_EQ(reply["partitions"][0].value("base", "").find("_v") != std::string::npos,
                naming == "hive4");
      const auto number = [](const Json& text) { return std::stoll(text.get<std::string>()); };
      EXPECT_EQ(number(reply["bytes"]["copied"]) + number(reply["bytes"]["rewritten"]),
                number(reply["bytes"]["total"]));
      EXPECT_EQ(number(reply["rows"]),
                std::ranges::count(Contents(hive / name / "expected.jsonl"), '\n'));
      EXPECT_EQ(Rows(output), Rows(table));
      EXPECT_EQ(world.Run({"check", output, "--ddl", ddl}), kDone) << world.out;
      EXPECT_TRUE(Tree(table) == before);
    }
  }
  EXPECT_TRUE(world.server.seen.empty());
}

TEST_F(LocalTables, RowsHiddenByAnEmptyDeltaStopCompactDir) {
  Load(kSimple);
  stdfs::create_directory(table / "delta_0000001_0000006");
  ExpectProblem(table, "delta_0000004_0000004_0000");
  ExpectRefusal("delta_0000001_0000006", {"--ddl", ddl});
}

TEST_F(LocalTables, CheckNamesABucketFileWithoutBytes) {
  Load(kSimple);
  stdfs::resize_file(table / "delta_0000004_0000004_0000/bucket_00000_0", 0);
  EXPECT_EQ(world.Run({"check", table, "--json"}), kDone);
  EXPECT_THAT(world.out, HasSubstr("delta_0000004_0000004_0000/bucket_00000_0 is empty"));
}

TEST_F(LocalTables, CompactDirFollowsTheWriteIdList) {
  Load("4.1.0/j-streaming/4-closed");  // one delta, write ids 1 to 5
  ExpectRefusal("open write id 3", {"--write-ids", "d.t:5:3:3:"});
  ExpectRefusal("ids 1-2", {"--write-ids", "d.t:5:1:1,2:"});
  ExpectRefusal("OPEN field to ABORTED", {"--write-ids", "d.t:5:1:1:"});
  ExpectRefusal("partly covered", {"--write-ids", "d.t:3:::"});
  ASSERT_EQ(CompactDir({"--write-ids", "d.t:5:::1"}), kDone) << world.err;
  EXPECT_EQ(Rows(output), Rows(table, {"--write-ids", "d.t:5:::1"}));
  EXPECT_NE(Rows(output), Rows(table));
  Load(kSimple);
  ASSERT_EQ(CompactDir({"--write-ids", "d.t:3:::"}), kDone);
  EXPECT_THAT(world.err, HasSubstr("delta_0000004_0000004_0000 is not in the copy"));
}

TEST_F(LocalTables, CompactDirWritesOnlyToAnEmptyPlaceOutsideTheTable) {
  Load(kSimple);
  stdfs::create_directory(output);
  const auto before = Tree(temp.path());
  EXPECT_EQ(CompactDir({"--dry-run"}), kDone) << world.err;
  EXPECT_THAT(world.out, HasSubstr("would write"));
  EXPECT_TRUE(Tree(temp.path()) == before);
  ExpectRefusal("-o csv", {"-o", "csv"});
  stdfs::permissions(table, stdfs::perms::owner_all | stdfs::perms::group_exec);
  EXPECT_EQ(CompactDir(), kDone) << world.err;
  EXPECT_EQ(stdfs::status(output).permissions(), stdfs::status(table).permissions());
  ExpectRefusal("already exists");
  stdfs::create_directory_symlink(table, temp / "link");
  output = temp / "link/new";
  ExpectRefusal("inside the table");
}

TEST_F(LocalTables, FailureNeverLeavesHalfACopy) {
  Load(kPartitioned);
  const std::string rows = Rows(table);
  SKEP_ASSERT_OK_AND_ASSIGN(const auto local,
                            client::OpenLocalTable(world.files, {.directory = table}));
  for (const auto call :
       {testing::FsCall::kCreate, testing::FsCall::kRename, testing::FsCall::kSyncDirectory}) {
    for (int nth = 1;; ++nth) {
      const testing::TempDir attic;
      testing::FaultFs faults(world.files, attic.path());
      faults.FailCall(call, nth, absl::InternalError("disk error"));
      const bool ok = client::WriteCompactedCopy(faults, local, {.output = output}).ok();
      if (ok || stdfs::exists(output)) {
        EXPECT_EQ(Rows(output), rows);
      }
      stdfs::remove_all(output);
      EXPECT_EQ(world.files.List(temp.path())->size(), 1U);
      if (faults.Fired()) continue;
      EXPECT_TRUE(ok);
      break;
    }
  }
}

TEST_F(LocalTables, InsertOnlyTableNeedsItsDdlAndKeepsItsKind) {
  Load(kInsertOnly);
  ExpectRefusal("may be insert-only");
  ExpectProblem(table, "--ddl");
  Rows(table);
  EXPECT_THAT(world.err, HasSubstr("may be insert-only"));
  ASSERT_EQ(CompactDir({"--ddl", ddl}), kDone) << world.err;
  EXPECT_EQ(Rows(output, {"--ddl", ddl}), Rows(table, {"--ddl", ddl}));
}

TEST_F(LocalTables, NarrowLoadedFileDropsNoColumn) {
  Load(kSimple);
  AddPlainFile("delta_0000007_0000007_0000/000000_0");
  const std::string rows = Rows(table, {"--ddl", ddl});
  EXPECT_EQ(Rows(table), rows);
  ExpectRefusal("--ddl");
  ExpectRefusal("`v`", {"--ddl", hive / "4.1.0/h-converted-unbucketed/1-converted/ddl.sql"});
  ASSERT_EQ(CompactDir({"--ddl", ddl}), kDone) << world.err;
  EXPECT_EQ(Rows(output), rows);
}

TEST_F(LocalTables, TrinoFileNameAndCapitalizedStructFields) {
  CopyWritable(hive / "../orc/impala/nullable.orc", table / "000000_0");
  const std::string rows = Rows(table);
  EXPECT_EQ(std::ranges::count(rows, '\n'), 7);
  stdfs::rename(table / "000000_0", table / "000000_123456789012345678901234567890123456789");
  ASSERT_EQ(CompactDir(), kDone) << world.err;
  EXPECT_EQ(Rows(output), rows);
}

TEST_F(LocalTables, EveryUnreadFileIsNamed) {
  const std::string delta = "p=1/delta_0000001_0000001_0000/";
  for (const std::string& name :
       std::vector<std::string>{delta + "march.orc",
                                delta + "part-00000-6f1c-c000.snappy.orc",
                                delta + "9e4d2f-1a00_1804289383_data.0.",
                                delta + "20261001_120000_00001_abcde_6f1c",
                                delta + "_000001_0",
                                delta + ".nfs-export.orc",
                                delta + "sub/.old",
                                "p=1/_backup",
                                "march.orc",
                                "000000_0"}) {
    SCOPED_TRACE(name);
    Load(kPartitioned);
    const std::string rows = Rows(table);
    AddPlainFile(name.ends_with("_backup") ? name + "/000000_0" : name);
    EXPECT_EQ(Rows(table, {"--quiet"}), rows);
    EXPECT_THAT(world.err, HasSubstr(name + " is not read"));
    ExpectProblem(table, name);
    EXPECT_EQ(CompactDir({"--ddl", ddl}) != kDone, name.starts_with(delta));
    EXPECT_THAT(world.err, HasSubstr(name));
  }
}

TEST_F(LocalTables, ReadWarnsOfUnreadFiles) {
  AddPlainFile("_000000_0");
  world.table.set_location(table.string());
  world.server.On<v1::GetValidWriteIdsRequest>([](const auto& request, auto& answer) {
    *answer.add_lists()->mutable_table() = request.tables(0);
    return client::Ok();
  });
  EXPECT_EQ(world.Run({"read", "d.t"}), kDone) << world.err;
  EXPECT_THAT(world.err, HasSubstr("_000000_0 is not read"));
}

TEST_F(LocalTables, MarkersAreSilentAtEveryLevel) {
  Load(kPartitioned);
  const std::string rows = Rows(table);
  for (const std::string level : {"", "p=1/", "p=1/delta_0000001_0000001_0000/"}) {
    for (const char* name : {"_SUCCESS",
                             ".bucket_00000.crc",
                             "p=1_$folder$",
                             ".nfs00000000012a",
                             "Thumbs.db",
                             ".skep-trash/x/000000_0",
                             ".skep-tmp-7/000000_0",
                             "_temporary/0/_SUCCESS"}) {
      AddPlainFile(level + name);
    }
  }
  EXPECT_EQ(Rows(table), rows);
  EXPECT_EQ(world.err, "");
  EXPECT_EQ(world.Run({"check", table}), kDone) << world.out;
  EXPECT_EQ(CompactDir({"--quiet"}), kDone);
  EXPECT_EQ(world.err, "");
}

TEST_F(LocalTables, CopiesAreRefusedByName) {
  const std::string fixture = "3.1.3/e-minor-major-mr/3-minor-cleaned";
  for (const std::string copy : {"delta_0000001_0000004/delta_0000001_0000004/bucket_00000",
                                 "delta_0000001_0000004/backup/bucket_00000",
                                 "delta_0000001_0000004/bucket_00000_1",
                                 "delta_1_4/bucket_00000",
                                 "saved/bucket_00000.bak"}) {
    SCOPED_TRACE(copy);
    Load(fixture);
    CopyWritable(table / "delta_0000001_0000004/bucket_00000", table / copy);
    EXPECT_NE(world.Run({"dump", table}), kDone);
    EXPECT_THAT(world.err, AllOf(HasSubstr(fs::ParentPath(copy)), HasSubstr("a copy")));
    ExpectProblem(table, "a copy");
    ExpectRefusal("a copy");
  }
}

TEST_F(LocalTables, CheckFindsWhatACompactionDidNotRead) {
  Load(kSimple);
  const std::string missed = "delta_0000004_0000004_0000";
  stdfs::rename(table / missed, temp / "aside");
  ASSERT_EQ(CompactDir(), kDone) << world.err;
  CopyWritable(output, table);
  EXPECT_EQ(world.Run({"check", table}), kDone) << world.out;
  stdfs::rename(temp / "aside", table / missed);
  AddPlainFile("000000_0");
  ExpectProblem(table, missed + " is not read");
  EXPECT_NE(world.Run({"dump", table}), kDone);
  EXPECT_THAT(world.err, AllOf(HasSubstr(missed), HasSubstr("did not read it")));
  stdfs::remove_all(table / missed);
  Rows(table);
  EXPECT_THAT(world.err, HasSubstr("000000_0 is not read"));
}

TEST_F(LocalTables, CheckReadsTheDataAndContinuesAfterAProblem) {
  Load(kPartitioned);
  const stdfs::path zeroed = table / "p=1/delta_0000001_0000001_0000/bucket_00000_0";
  const stdfs::path cut = table / "p=3/delta_0000001_0000001_0002/bucket_00000_0";
  std::fstream(zeroed, std::ios::in | std::ios::out) << "ORC" << std::string(250, '\xff');
  stdfs::resize_file(cut, 100);
  EXPECT_EQ(world.Run({"check", table, "--json"}), kProblemsFound);
  const Json problems = Json::parse(world.out)["problems"];
  ASSERT_GE(problems.size(), 2U);
  EXPECT_EQ(problems.front()["path"], zeroed.string());
  EXPECT_EQ(problems.back()["path"], cut.string());
  EXPECT_EQ(world.Run({"check", output}), kNotFound);
}

TEST_F(LocalTables, TrashIsListedAndRestored) {
  Load(kPartitioned);
  const std::string rows = Rows(table);
  const std::string delta = "delta_0000001_0000001_0000";
  trash::TrashBatch batch{.time = world.clock.Now()};
  ASSERT_TRUE(trash::MoveToTrash(world.files, table / "p=1", delta, batch).ok());
  world.table.set_location(table.string());
  EXPECT_EQ(world.Run({"trash", "list", "d.t"}), kDone) << world.err;
  EXPECT_THAT(world.out, AllOf(HasSubstr(batch.Name()), HasSubstr("p=1"), HasSubstr(delta)));
  const auto before = Tree(table);
  EXPECT_EQ(world.Run({"trash", "restore", table, "nothing"}), kNotFound);
  EXPECT_EQ(world.Run({"trash", "restore", table, batch.Name(), "--dry-run"}), kDone);
  EXPECT_NE(world.Run({"trash", "restore", "d.t/p=1", batch.Name(), "--to", table / "p=9"}), kDone);
  EXPECT_TRUE(Tree(table) == before);
  EXPECT_EQ(world.Run({"trash", "restore", table, batch.Name()}), kDone) << world.err;
  EXPECT_EQ(Rows(table), rows);

  batch.reason = trash::TrashReason::kAborted;
  ASSERT_TRUE(trash::MoveToTrash(world.files, table / "p=1", delta, batch).ok());
  EXPECT_NE(world.Run({"trash", "restore", table, batch.Name()}), kDone);
  EXPECT_EQ(world.Run({"trash", "restore", table, batch.Name(), "--to", output}), kDone);
  EXPECT_TRUE(stdfs::exists(output / "p=1" / delta));
}

}  // namespace
}  // namespace skep::cli::local_tables_test
