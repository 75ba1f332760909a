#include "storage/table/record/recorded_files.h"

#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "storage/fs/posix/posix_file_system.h"
#include "tests/support/testing/fault_fs.h"
#include "tests/support/testing/temp_dir.h"

namespace skep::table {
namespace {

struct RecordCase {
  const char* name;
  FileSizes recorded;
  FileSizes on_disk;
  std::vector<std::string> problems;
  FileSizes to_record = {};
  IdSet unrecorded = {};
};

// Write ids up to 9 are committed, except 7, which aborted, and 8, which is the reader's own.
// Transactions up to 20 are committed.
FileComparison CompareCase(const RecordCase& c, TxnId compactor = TxnId()) {
  WriteIdSnapshot write_ids{.ids = {.high = 9, .aborted = {7}}, .own = {8}};
  const acid::Visibility visibility{.txns = {.ids = ValidIds{.high = 20}}};
  acid::Listing listing = WithRecordedFiles({}, c.on_disk, write_ids);
  for (acid::AcidDir& dir : listing.dirs) {
    if (dir.name.kind == acid::DirKind::kBase) dir.compactor = compactor;
  }
  const acid::Selection selection = acid::SelectDirectories(listing, write_ids, visibility).value();
  FileSizes found;
  for (const acid::Judged& judged : selection.judged) {
    if (judged.verdict == acid::Verdict::kChosen) found.merge(FilesUnder(c.on_disk, judged.name));
  }
  const FileRecord record{.files = c.recorded, .unrecorded = c.unrecorded};
  fs::PosixFileSystem fs;
  return CompareWithRecord(fs,
                           "/nonexistent",
                           TableKind::kFullAcid,
                           record,
                           listing,
                           selection,
                           found,
                           write_ids,
                           visibility);
}

std::vector<std::string> ProblemTexts(const FileComparison& comparison) {
  const std::vector<std::string> kinds = {"missing ", "resized ", "unexpected "};
  std::vector<std::string> texts;
  for (const FileProblem& problem : comparison.problems) {
    texts.push_back(kinds[static_cast<size_t>(problem.kind)] + problem.path);
  }
  return texts;
}

TEST(RecordedFilesTest, ComparesWhatTheSnapshotReads) {
  const FileSizes::value_type one{"delta_1_1_0/bucket_0", 10};
  const FileSizes::value_type two{"delta_2_2_0/bucket_0", 20};
  const FileSizes::value_type base{"base_2_v5/bucket_0", 25};
  const FileSizes::value_type empty_base{"base_3/", 0};
  const FileSizes::value_type original{"000000_0", 5};
  const std::vector<RecordCase> cases = {
      {"as recorded", {one, two}, {one, two}, {}},
      {"a delta is gone", {one, two}, {two}, {"missing delta_1_1_0"}},
      {"a delete delta is gone",
       {one, {"delete_delta_2_2_0/bucket_0", 9}},
       {one},
       {"missing delete_delta_2_2_0"}},
      {"half of a minor compaction is gone",
       {{"delta_1_2_v5/bucket_0", 9}, {"delete_delta_1_2_v5/bucket_0", 9}},
       {{"delta_1_2_v5/bucket_0", 9}},
       {"missing delete_delta_1_2_v5"}},
      {"a bucket is gone",
       {one, {"delta_1_1_0/bucket_1", 9}},
       {one},
       {"missing delta_1_1_0/bucket_1"}},
      {"a directory is emptied", {one}, {{"delta_1_1_0/", 0}}, {"missing delta_1_1_0/bucket_0"}},
      {"a file is shorter", {one}, {{one.first, 9}}, {"resized delta_1_1_0/bucket_0"}},
      {"a file is longer", {one}, {{one.first, 11}}, {"resized delta_1_1_0/bucket_0"}},
      {"an original is gone", {original, one}, {one}, {"missing 000000_0"}},
      {"replaced files are gone", {original, one, two, base}, {base}, {}},
      {"a base is gone, its inputs are not", {one, two, base}, {one, two}, {"missing base_2_v5"}},
      {"a base with an aborted id is gone", {{"base_7/bucket_0", 9}}, {}, {"missing base_7"}},
      {"a later commit is gone", {one, {"delta_10_10_0/bucket_0", 9}}, {one}, {}},
      {"a later compaction is gone", {one, {"base_1_v21/bucket_0", 9}}, {one}, {}},
      {"an empty base is gone, the rows it replaced are not",
       {one, empty_base},
       {one},
       {"missing base_3"}},
      {"an empty base is gone with the rows it replaced", {one, empty_base}, {}, {}},
      {"a new delta", {one}, {one, two}, {"unexpected delta_2_2_0"}},
      {"a new file",
       {one},
       {one, {"delta_1_1_0/bucket_1", 9}},
       {"unexpected delta_1_1_0/bucket_1"}},
      {"a new original", {one}, {original, one}, {"unexpected 000000_0"}},
      {"a new empty base", {one}, {one, empty_base}, {"unexpected base_3"}},
      {"a new empty delta", {one}, {one, {"delta_2_2_0/", 0}}, {}},
      {"a missing file comes first",
       {two},
       {one},
       {"missing delta_2_2_0", "unexpected delta_1_1_0"}},
      {"an aborted delta", {one}, {one, {"delta_7_7_0/bucket_0", 9}}, {}},
      {"the reader's own delta", {one}, {one, {"delta_8_8_0/bucket_0", 9}}, {}},
      {"a delta that no commit listed", {one}, {one, two}, {}, {two}, {2}},
      {"an empty base that no commit listed", {one}, {one, empty_base}, {}, {empty_base}, {3}},
      {"originals that were not seen yet", {}, {original}, {}, {original}, {0}},
      {"a new file in a recorded delta, while others are unrecorded",
       {one},
       {one, {"delta_1_1_0/bucket_1", 9}},
       {"unexpected delta_1_1_0/bucket_1"},
       {},
       {1, 2}},
      {"a batch has grown", {{"delta_1_5/bucket_0", 9}}, {{"delta_1_5/bucket_0", 10}}, {}},
      {"a batch has shrunk",
       {{"delta_1_5/bucket_0", 9}},
       {{"delta_1_5/bucket_0", 8}},
       {"resized delta_1_5/bucket_0"}},
      {"a batch has grown by a commit that listed nothing",
       {{"delta_1_5/bucket_0", 9}},
       {{"delta_1_5/bucket_0", 10}},
       {},
       {{"delta_1_5/bucket_0", 10}},
       {2}},
      {"a new file in a committed batch",
       {{"delta_1_5/bucket_0", 9}},
       {{"delta_1_5/bucket_0", 9}, {"delta_1_5/bucket_1", 9}},
       {"unexpected delta_1_5/bucket_1"}},
      {"a new file without committed rows in a batch that goes on",
       {{"delta_9_12/bucket_0", 9}},
       {{"delta_9_12/bucket_0", 9}, {"delta_9_12/bucket_1", 9}},
       {}},
  };
  for (const RecordCase& c : cases) {
    const FileComparison comparison = CompareCase(c);
    EXPECT_EQ(ProblemTexts(comparison), c.problems) << c.name;
    EXPECT_EQ(comparison.unrecorded, c.to_record) << c.name;
  }
}

TEST(RecordedFilesTest, ABaseWithAHive3NameCountsBeforeItsCompactionCommits) {
  const FileSizes::value_type delta{"delta_1_1_0/bucket_0", 10};
  const FileSizes::value_type base{"base_1/bucket_0", 9};
  const RecordCase c{.recorded = {delta}, .on_disk = {delta, base}};
  const FileComparison running = CompareCase(c, TxnId(21));
  EXPECT_THAT(running.problems, ::testing::IsEmpty());
  EXPECT_EQ(running.unrecorded, FileSizes{base});
  EXPECT_THAT(ProblemTexts(CompareCase(c, TxnId(20))), ::testing::ElementsAre("unexpected base_1"));
}

TEST(RecordedFilesTest, ADirectoryThatVanishesAfterItsListingIsNotEmpty) {
  const testing::TempDir dir;
  fs::PosixFileSystem posix;
  ASSERT_TRUE(posix.CreateDirectories(dir / "base_1").ok());
  ASSERT_TRUE(fs::WriteSmallFile(posix, dir / "base_1/bucket_0", "rows").ok());
  const acid::AcidDirName base = acid::ParseDirName("base_1").value().value();
  testing::FaultFs fs(posix, dir.path());
  fs.FailCall(testing::FsCall::kStat, 1, absl::NotFoundError(""), testing::FaultSpan::kFromThere);
  EXPECT_FALSE(ListDataFiles(fs, dir.path(), base, TableKind::kFullAcid).ok());
}

}  // namespace
}  // namespace skep::table
