// Many small partitions, which share their syncs and their calls to the loop.

#include "server/duties/groups.h"

#include <errno.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include <arrow/api.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/format/vocabulary.h"
#include "storage/fs/posix/sync_group.h"
#include "storage/table/writer.h"
#include "tests/server/duties/duty_world.h"
#include "tests/support/testing/status_matchers.h"

namespace {

std::atomic<int> fsync_calls = 0;
std::function<bool()> syncfs_succeeds;
std::function<bool(const std::string& path)> fsync_succeeds;

}  // namespace

// These stand in for the C library's.
extern "C" int fsync(int fd) {
  ++fsync_calls;
  if (!fsync_succeeds ||
      fsync_succeeds(std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd))))
    return static_cast<int>(::syscall(SYS_fsync, fd));
  errno = EIO;
  return -1;
}

extern "C" int syncfs(int /*fd*/) noexcept {
  if (!syncfs_succeeds || syncfs_succeeds()) return 0;
  errno = EIO;
  return -1;
}

namespace skep::duties {
namespace {

using ::skep::testing::IsOk;
using ::testing::ElementsAre;
using ::testing::IsSupersetOf;
using ::testing::Not;
using ::testing::Pair;
using ::testing::SizeIs;

class GroupTest : public ::testing::Test {
 protected:
  static constexpr int kPartitions = 40;

  void SetUp() override {
    world_.CreateTable("t", "p int");
    WriteToAll();
    WriteToAll();
    for (int i = 0; i < kPartitions; ++i)
      ids_.push_back(world_.Enqueue("t", Partition(i), CompactionType::kMajor));
    fsync_calls = 0;
  }
  void TearDown() override {
    syncfs_succeeds = nullptr;
    fsync_succeeds = nullptr;
  }

  static std::string Partition(int i) { return "p=" + std::to_string(i); }

  void WriteToAll() {
    state::CommitTxn commit{.txn = world_.Open()};
    const WriteId id = world_.Allocate(commit.txn, "t");
    const std::string delta = acid::DeltaDirName(acid::DirKind::kDelta, id, id, 0);
    commit.write_set = {{.table = NameOf("t"), .files_listed = true}};
    for (int i = 0; i < kPartitions; ++i) {
      const std::string dir = world_.Dir("t", Partition(i));
      ASSERT_THAT(world_.fs.CreateDirectories(dir), IsOk());
      compact::WriteAcidFile(
          world_.fs, dir, delta, {{.write_id = id.value(), .row_id = 0, .id = i, .status = "new"}});
      const std::string file = delta + "/bucket_00000";
      commit.write_set[0].writes.push_back(
          {.partition = Partition(i),
           .files = {{file, world_.fs.Stat(fs::JoinPath(dir, file))->size}}});
    }
    ASSERT_THAT(world_.port
                    .Do([&](state::State& state, state::Now now, state::Unit& unit) {
                      return state.Commit(commit, now, unit);
                    })
                    .status(),
                IsOk());
  }

  // One in each of the first `partitions`.
  absl::Status UpdateRows(int64_t write_id, int partitions) {
    table::WriteTarget target{.location = world_.Dir("t"), .write_id = WriteId(write_id)};
    target.schema.columns = {{.name = "id", .type = {TypeKind::kInt}}};
    target.schema.partition_columns = world_.Table("t").schema.partition_columns;
    arrow::Int32Builder id;
    EXPECT_TRUE(id.Append(1).ok());
    const auto row =
        arrow::RecordBatch::Make(format::ArrowSchemaOf(target.schema.columns), 1, {*id.Finish()});
    const auto writer = *table::StatementWriter::Open(world_.fs, target);
    for (int i = 0; i < partitions; ++i) {
      EXPECT_THAT(writer->Update(Partition(i), {{1}, {acid::EncodeBucket(0, 0)}, {0}}, row),
                  IsOk());
    }
    return writer->Close().status();
  }

  // On other filesystems, each sync happens at once.
  bool SyncsArePostponed() {
    fs::SyncGroup group;
    const fs::SyncGroup::Scope scope(&group, world_.Warehouse());
    EXPECT_THAT(world_.fs.SyncDirectory(world_.Warehouse()), IsOk());
    return fsync_calls.exchange(0) == 0;
  }

  int Count(CompactionState state) const {
    return static_cast<int>(std::ranges::count(world_.Compactions(), state, &CompactionRow::state));
  }
  int CountPaths(const std::string& part) const {
    int count = 0;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(world_.Dir("t")))
      count += entry.path().string().substr(world_.Dir("t").size()).ends_with(part) ? 1 : 0;
    return count;
  }
  int CountInstalled() const {
    int count = 0;
    for (int i = 0; i < kPartitions; ++i) {
      for (const std::string& name : world_.Names("t", Partition(i)))
        count += name.starts_with("base_") ? 1 : 0;
    }
    return count;
  }
  void ExpectAllRows() {
    const TxnId reader = world_.Open();
    for (int i = 0; i < kPartitions; ++i)
      EXPECT_THAT(world_.Rows(reader, "t", Partition(i)), SizeIs(2)) << i;
    world_.Abort(reader);
  }
  void Work(Worker::Options options) {
    Worker worker(std::move(options), world_.queue, world_.executor, world_.clock, world_.fs);
    world_.RunOnce(worker);
  }
  // The number of claims that are held as each compaction starts.
  std::vector<int> WorkAndCountClaims() {
    std::vector<int> claims;
    Work({.at_step = [&](std::string_view step) {
      if (step == compact::kStepPlanned) claims.push_back(Count(CompactionState::kWorking));
    }});
    return claims;
  }
  void Cancel(int partition) {
    const auto cancel = [&](state::State& state, state::Now now, state::Unit& unit) {
      return state.compactions().Cancel(ids_[partition], now, unit).status();
    };
    EXPECT_THAT(world_.port.Do(cancel), IsOk());
  }

  DutyWorld world_;
  std::vector<CompactionId> ids_;
};

TEST_F(GroupTest, OutputsAreDurableBeforeTheirNamesAndThoseBeforeTheCommit) {
  const bool postponed = SyncsArePostponed();
  std::vector<std::pair<int, int>> built_and_installed;
  syncfs_succeeds = [&] {
    EXPECT_EQ(Count(CompactionState::kWorking), kPartitions);
    built_and_installed.emplace_back(CountPaths("/_skep_outputs"), CountInstalled());
    return true;
  };
  Work({.threads = 3});
  EXPECT_EQ(Count(CompactionState::kReadyForCleaning), kPartitions);
  if (postponed) {
    EXPECT_THAT(built_and_installed,
                ElementsAre(Pair(kPartitions, 0), Pair(kPartitions, kPartitions)));
    EXPECT_EQ(fsync_calls, 2);
  }
  syncfs_succeeds = [&] {
    EXPECT_EQ(Count(CompactionState::kReadyForCleaning), kPartitions);
    EXPECT_EQ(CountPaths("_0000"), 0);
    return true;
  };
  fsync_calls = 0;
  world_.CleanOnce();
  EXPECT_EQ(fsync_calls, postponed ? 1 : kPartitions);
  EXPECT_EQ(Count(CompactionState::kSucceeded), kPartitions);
  ExpectAllRows();
}

TEST_F(GroupTest, AFailedSyncPublishesNothingAndLeavesNoScratchDirectory) {
  const int failures = SyncsArePostponed() ? kPartitions : 0;
  syncfs_succeeds = [] { return false; };
  world_.WorkOnce();
  EXPECT_EQ(Count(CompactionState::kFailed), failures);
  EXPECT_EQ(CountPaths("/_skep_outputs"), kPartitions - failures);
  ExpectAllRows();
}

TEST_F(GroupTest, AFailedSyncOfTheNamesPublishesNothing) {
  const int failures = SyncsArePostponed() ? kPartitions : 0;
  syncfs_succeeds = [calls = 0]() mutable { return ++calls != 2; };
  world_.WorkOnce();
  EXPECT_EQ(Count(CompactionState::kFailed), failures);
  ExpectAllRows();
}

TEST_F(GroupTest, CleaningIsNotRecordedBeforeItIsDurable) {
  const int failures = SyncsArePostponed() ? kPartitions : 0;
  world_.WorkOnce();
  syncfs_succeeds = [] { return false; };
  world_.CleanOnce();
  EXPECT_EQ(Count(CompactionState::kReadyForCleaning), failures);
  syncfs_succeeds = nullptr;
  world_.CleanOnce();
  EXPECT_EQ(Count(CompactionState::kSucceeded), kPartitions);
  ExpectAllRows();
}

TEST_F(GroupTest, OneThatIsCancelledLeavesNothingAndTheOthersGoOn) {
  bool cancelled = false;
  Work({.at_step = [&](std::string_view step) {
    if (step == compact::kStepInstalled && !std::exchange(cancelled, true)) Cancel(7);
  }});
  EXPECT_EQ(Count(CompactionState::kReadyForCleaning), kPartitions - 1);
  EXPECT_THAT(world_.Names("t", Partition(7)), SizeIs(2));
  ExpectAllRows();
}

TEST_F(GroupTest, OneThatDoesNotFitEndsTheGroupAndRunsAlone) {
  for (const int i : {9, 10, 11}) {
    Cancel(i);
    world_.Enqueue("t", Partition(i), i == 9 ? CompactionType::kRebalance : CompactionType::kMajor);
  }
  std::vector<int> expected(kPartitions - 3, kPartitions - 2);
  expected.insert(expected.end(), {1, 2, 2});
  EXPECT_EQ(WorkAndCountClaims(), expected);
  world_.CleanOnce();
  EXPECT_EQ(Count(CompactionState::kSucceeded), kPartitions);
}

TEST_F(GroupTest, NoneIsTakenForSmallWhileFilesAreUnrecorded) {
  world_.InsertOne("t", Partition(9));  // without naming its files
  EXPECT_EQ(WorkAndCountClaims(), std::vector<int>(kPartitions, 1));
}

TEST_F(GroupTest, AStatementSyncsItsDataFilesBeforeItsVersionFiles) {  // W-14
  const bool postponed = SyncsArePostponed();
  std::vector<std::pair<int, int>> data_and_versions;
  syncfs_succeeds = [&] {
    data_and_versions.emplace_back(CountPaths("3_0000/bucket_00000"),
                                   CountPaths("3_0000/_orc_acid_version"));
    return true;
  };
  ASSERT_THAT(UpdateRows(3, 200), IsOk());
  EXPECT_EQ(CountPaths("3_0000/_orc_acid_version"), 400);
  if (!postponed) return;
  EXPECT_THAT(data_and_versions, ElementsAre(Pair(400, 0), Pair(400, 400)));
  EXPECT_LT(fsync_calls, 40);
  syncfs_succeeds = [calls = 0]() mutable { return ++calls != 2; };
  EXPECT_THAT(UpdateRows(4, 200), Not(IsOk()));
  EXPECT_EQ(CountPaths("4_0000"), 0);
}

TEST_F(GroupTest, ASmallStatementSyncsEachOfItsFiles) {  // W-14
  if (!SyncsArePostponed()) return;
  syncfs_succeeds = [] { return false; };
  int64_t write_id = 3;
  for (const int partitions : {1, 12}) {  // the second has more files than are kept open
    std::set<std::string> before_versions, all;
    const std::string delta =
        acid::DeltaDirName(acid::DirKind::kDelta, WriteId(write_id), WriteId(write_id), 0);
    fsync_succeeds = [&](std::string path) {
      if (path.ends_with(".tmp")) path = fs::JoinPath(fs::ParentPath(path), "bucket_00000");
      if (CountPaths(delta + "/_orc_acid_version") == 0) before_versions.insert(path);
      all.insert(path);
      return true;
    };
    ASSERT_THAT(UpdateRows(write_id++, partitions), IsOk());
    for (int i = 0; i < partitions; ++i) {
      for (const std::string& name : {delta, "delete_" + delta}) {
        const std::string dir = fs::JoinPath(world_.Dir("t", Partition(i)), name);
        EXPECT_THAT(before_versions,
                    IsSupersetOf({dir + "/bucket_00000", dir, fs::ParentPath(dir)}));
        EXPECT_THAT(all, IsSupersetOf({dir + "/_orc_acid_version", world_.Dir("t")}));
      }
    }
  }
  fsync_succeeds = [](const std::string& path) { return !path.ends_with("bucket_00000"); };
  EXPECT_THAT(UpdateRows(5, 1), Not(IsOk()));
  EXPECT_EQ(CountPaths("5_0000"), 0);
}

}  // namespace
}  // namespace skep::duties
