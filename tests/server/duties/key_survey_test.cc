#include "server/duties/checks/key_survey.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <random>
#include <set>

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "storage/fs/posix/posix_file_system.h"
#include "tests/support/testing/seeds.h"
#include "tests/support/testing/status_matchers.h"
#include "tests/support/testing/temp_dir.h"

namespace skep::duties {
namespace {

KeyScan ScanOf(const std::vector<std::string>& keys, bool heeds_start = true) {
  return [=](const std::string&, const std::string& after, const auto& visit) {
    for (const std::string& key : keys) {
      if ((!heeds_start || key > after) && !visit(key)) break;
    }
    return absl::OkStatus();
  };
}

std::set<std::string> FindingsOf(const TableSurvey& survey) {
  std::set<std::string> lines;
  for (const auto& [partition, found] : survey) {
    lines.insert(fmt::format("{}: {} {} {} {}",
                             partition,
                             found.is_empty,
                             found.has_trash,
                             found.has_temporary,
                             found.has_others));
    for (const acid::AcidDir& dir : found.listing.dirs)
      lines.insert(fs::JoinPath(partition, dir.name.name));
  }
  return lines;
}

TEST(KeySurvey, FindsWhatAListingOfEachDirectoryFinds) {
  const std::vector<std::string> ends = {"", "", "0", "-", ".5", " x", "%2F", "~", "é"};
  const std::vector<std::string> contents = {"",
                                             "000000_0",
                                             "_SUCCESS",
                                             "base_0000002/",
                                             "base_0000002/bucket_00000",
                                             "base_0000003",
                                             "delta_0000003_0000003_0000/bucket_00000",
                                             "delta_0000003_0000003_0000/bucket_00001",
                                             "delete_delta_0000004_0000004_0000/x/y",
                                             ".skep-trash/1/base_0000001/bucket_00000",
                                             ".skep-tmp-7/x",
                                             "other/base_0000009/"};
  for (int seed = 0; seed < testing::SeedCount(20); ++seed) {
    std::mt19937 dice(seed);
    const auto pick = [&](const auto& all) { return all[dice() % all.size()]; };
    const testing::TempDir root;
    const state::SweepTarget target{.location = root / "t",
                                    .partition_levels = 1 + static_cast<size_t>(seed % 2)};
    std::set<std::string> keys = {
        "", "a=file", ".a=hidden/b=1/base_0000009/", "plain/b=1/base_0000009/"};
    std::set<std::string> known;
    while (known.size() < 800) {
      std::string name = fmt::format("a={}{}", dice() % (seed % 2 == 0 ? 300 : 20), pick(ends));
      if (seed % 2 == 1) name += fmt::format("/b={}{}", dice() % 5, pick(ends));
      if (dice() % 5 > 0) known.insert(name);
      for (auto n = dice() % 3; n > 0; --n) keys.insert(fmt::format("{}/{}", name, pick(contents)));
    }
    for (const std::string& key : keys) {
      const std::filesystem::path path = std::filesystem::path(target.location) / key;
      std::filesystem::create_directories(path.parent_path());
      if (path.has_filename()) std::ofstream(path) << "x";
    }
    fs::PosixFileSystem local;
    const auto listed = SurveyTable(local, target, [] { return false; });
    ASSERT_THAT(listed, testing::IsOk());
    const std::vector<std::string> sorted(keys.begin(), keys.end());
    std::vector<std::string> shuffled = sorted;
    std::ranges::shuffle(shuffled, dice);
    for (const KeyScan& scan :
         {ScanOf(sorted), ScanOf(sorted, false), ScanOf(shuffled), ScanOf(shuffled, false)}) {
      const auto scanned = SurveyByKeys(scan, target, {known.begin(), known.end()}, false);
      ASSERT_THAT(scanned, testing::IsOk());
      EXPECT_EQ(FindingsOf(*scanned), FindingsOf(*listed)) << "seed " << seed;
    }
  }
}

TEST(KeySurvey, IsCompleteOrAnError) {
  const state::SweepTarget target{.partition_levels = 1};
  std::vector<std::string> keys(kMaxKeysPerPartition, "a=1/x");
  EXPECT_THAT(SurveyByKeys(ScanOf(keys), target, {"a=1"}, false), testing::IsOk());
  EXPECT_TRUE(absl::IsCancelled(SurveyByKeys(ScanOf(keys), target, {"a=1"}, true).status()));
  keys.emplace_back("a=1/y");
  EXPECT_TRUE(absl::IsCancelled(SurveyByKeys(ScanOf(keys), target, {"a=1"}, false).status()));
  const KeyScan failing = [](const std::string&, const std::string& after, const auto&) {
    return after.empty() ? absl::OkStatus() : absl::UnavailableError("down");
  };
  EXPECT_TRUE(absl::IsUnavailable(
      SurveyByKeys(failing, target, std::vector<std::string>(500, "a=1"), false).status()));
}

}  // namespace
}  // namespace skep::duties
