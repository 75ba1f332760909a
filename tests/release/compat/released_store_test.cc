#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>
#include <string>
#include <tuple>
#include <vector>

#include <absl/strings/ascii.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "skep/session.h"
#include "storage/fs/unique_fd.h"
#include "storage/meta/sqlite/sqlite_store.h"
#include "tests/support/programs/processes.h"
#include "tests/support/testing/fixture_root.h"
#include "tests/support/testing/status_matchers.h"
#include "tests/support/testing/temp_dir.h"

namespace skep::compat {
namespace {

using nlohmann::json;
using testing::HasReason;
using testing::IsOk;

std::string JsonFieldName(std::string name) {
  for (size_t at = name.find('_'); at != std::string::npos; at = name.find('_')) {
    name.erase(at, 1);
    name[at] = absl::ascii_toupper(name[at]);
  }
  return name;
}

// Objects in `actual` may have more fields. Lists must have the same length.
void ExpectIncludes(const json& actual, const json& expected, const std::string& where) {
  SCOPED_TRACE(where);
  if (expected.is_array()) {
    ASSERT_EQ(actual.size(), expected.size()) << actual;
    for (size_t i = 0; i < expected.size(); ++i)
      ExpectIncludes(actual[i], expected[i], std::to_string(i));
  } else if (expected.is_object() && where != "properties") {
    for (const auto& field : expected.items()) {
      ExpectIncludes(actual.value(JsonFieldName(field.key()), json()), field.value(), field.key());
    }
  } else {
    EXPECT_EQ(actual, expected);
  }
}

// A release's commit, and how its daemon ended.
class ReleasedStore : public ::testing::TestWithParam<std::tuple<std::string, std::string>> {
 protected:
  void SetUp() override {
    SKEP_REQUIRE_FIXTURES();
    const std::string release = testing::Fixture("../releases/" + std::get<0>(GetParam()) + "/");
    const std::string expected = release + "expected.json";
    if (!std::filesystem::exists(expected)) GTEST_SKIP() << "no fixtures";
    release_ = json::parse(e2e::ReadWholeFile(expected));
    const std::string archive = "store-" + std::get<1>(GetParam()) + ".tar.gz";
    store_ = release_["stores"][archive];
    const auto tar = e2e::RunProgram("/bin/tar", {"xzf", release + archive, "-C", dir_.path()});
    ASSERT_EQ(tar.exit_code, 0) << tar.err;

    // Every test needs the same root, so they take turns.
    turn_ = fs::UniqueFd(open(expected.c_str(), O_RDONLY | O_CLOEXEC));
    ASSERT_EQ(flock(turn_.get(), LOCK_EX), 0);
    const std::string root = release_["root"];
    if (std::filesystem::is_symlink(root)) std::filesystem::remove(root);
    ASSERT_FALSE(std::filesystem::exists(root)) << "move " << root << " away to run this test";
    std::filesystem::create_directory_symlink(dir_.path(), root);
    daemon_ = std::make_unique<e2e::DaemonProcess>(e2e::DaemonOptions{.directory = root});
  }

  void TearDown() override {
    if (daemon_ == nullptr) return;
    session_.reset();
    daemon_.reset();
    std::filesystem::remove(release_["root"].get<std::string>());
  }

  absl::StatusOr<std::string> Try(const std::string& method, const json& request) {
    return session_->Call(method, request.dump());
  }
  json Call(const std::string& method, const json& request = json::object()) {
    const absl::StatusOr<std::string> response = Try(method, request);
    EXPECT_THAT(response, IsOk()) << method;
    return json::parse(response.value_or("{}"));
  }

  void StartAndCompareListings() {
    session_.reset();
    ASSERT_TRUE(daemon_->Start()) << daemon_->Log();
    SKEP_ASSERT_OK_AND_ASSIGN(
        session_, client::Session::Connect({.endpoint = daemon_->endpoint(), .user = "ann"}));
    const json orders = {{"database", "sales"}, {"table", "orders"}};
    const json reader = store_["ids"]["reader"];
    json found = Call("LockService.ListLocks");
    found.update(Call("CompactionService.ListCompactions"));
    found.update(Call("TableService.ListTables"));
    found.update(Call("TransactionService.ListTransactions",
                      {{"states", {"TRANSACTION_STATE_OPEN", "TRANSACTION_STATE_ABORTED"}}}));
    found["partitions"]["orders"] =
        Call("TableService.ListPartitions", {{"table", orders}})["partitions"];
    found["snapshot"] = Call("TransactionService.GetSnapshot")["txns"];
    found["readerSnapshot"] = Call("TransactionService.GetSnapshot", {{"txnId", reader}})["txns"];
    found["readerWriteIds"] =
        Call("TableService.GetValidWriteIds",
             {{"txnId", reader}, {"tables", json::array({orders})}})["lists"][0];
    ExpectIncludes(found, store_["listings"], "listings");
  }

  void ExpectRows() {
    for (const auto& table : release_["rows_after_holder_commits"].items()) {
      const e2e::Finished read = daemon_->Tool({"read", table.key(), "-o", "jsonl"});
      ASSERT_EQ(read.exit_code, 0) << read.err;
      std::vector<std::vector<json>> rows;
      std::istringstream lines(read.out);
      for (std::string line; std::getline(lines, line);) {
        const json row = json::parse(line);
        rows.emplace_back();
        for (const json& value : row) rows.back().push_back(value);
      }
      std::sort(rows.begin(), rows.end());
      EXPECT_EQ(json(rows), table.value()) << table.key();
    }
  }

  testing::TempDir dir_;
  fs::UniqueFd turn_;
  json release_;
  json store_;
  std::unique_ptr<e2e::DaemonProcess> daemon_;
  std::unique_ptr<client::Session> session_;
};

TEST_P(ReleasedStore, ShowsTheSameAndCarriesOn) {
  ASSERT_NO_FATAL_FAILURE(StartAndCompareListings());
  const json ids = store_["ids"];
  EXPECT_THAT(Try("TransactionService.CommitTransaction", {{"txnId", ids["loser"]}}),
              HasReason(ErrorReason::kWriteConflict));
  Call("TransactionService.CommitTransaction", {{"txnId", ids["holder"]}});
  EXPECT_EQ(Call("LockService.CheckLock", {{"lockId", ids["waiting_lock"]}})["state"],
            "LOCK_STATE_ACQUIRED");
  ExpectRows();
  const json open =
      Call("TransactionService.ListTransactions", {{"states", {"TRANSACTION_STATE_OPEN"}}});
  for (const json& txn : open.at("transactions")) {
    if (txn["type"] == "TRANSACTION_TYPE_COMPACTION") continue;
    Call("TransactionService.CommitTransaction", {{"txnId", txn["txnId"]}});
  }
  for (const char* name : {"pinned_compaction", "queued_compaction"}) {
    SKEP_ASSERT_OK_AND_ASSIGN(const client::CompactionStatus status,
                              session_->WaitForCompaction(CompactionId(ids[name].get<int64_t>()),
                                                          std::chrono::seconds(45),
                                                          client::CompactionGoal::kFinished));
    EXPECT_EQ(status.state, client::CompactionStatus::State::kSucceeded)
        << name << ": " << status.error;
  }
  ExpectRows();
}

TEST_P(ReleasedStore, LeavesABackupThatHoldsEverything) {
  ASSERT_NO_FATAL_FAILURE(StartAndCompareListings());
  Call("TransactionService.CommitTransaction", {{"txnId", store_["ids"]["reader"]}});
  ASSERT_EQ(daemon_->Terminate(), 0);
  const std::string release = std::get<0>(GetParam());
  if (release == "7b17f03b" || release == "0ea6580e") {  // today's schema, so nothing is migrated
    for (const std::string& name : e2e::ListTree(dir_ / "store"))
      EXPECT_FALSE(name.starts_with("skep.db.v")) << name;
    return;
  }
  ASSERT_TRUE(std::filesystem::remove(daemon_->store()));
  const std::string suffix = ".backup";
  for (const std::string& name : e2e::ListTree(dir_ / "store")) {
    if (!name.starts_with("skep.db.v")) continue;
    std::filesystem::rename(dir_ / ("store/" + name),
                            daemon_->store() + name.substr(name.find(suffix) + suffix.size()));
  }
  StartAndCompareListings();
}

TEST_P(ReleasedStore, ResumesAnInterruptedUpgrade) {
  // The first start died during the backup, the second between the migration and the log replay.
  std::ofstream(daemon_->store() + ".backup.new") << "half a copy";
  ASSERT_THAT(meta::SqliteStore::Open({.path = daemon_->store(), .auto_migrate = true}), IsOk());
  ASSERT_NO_FATAL_FAILURE(StartAndCompareListings());
  daemon_->Kill();
  StartAndCompareListings();
}

INSTANTIATE_TEST_SUITE_P(Stores,
                         ReleasedStore,
                         ::testing::Combine(::testing::Values("d27ee33",
                                                              "98ade6d",
                                                              "f682200c",
                                                              "892ef463",
                                                              "e77567e2",
                                                              "7b17f03b",
                                                              "0ea6580e"),
                                            ::testing::Values("clean", "killed")));

}  // namespace
}  // namespace skep::compat
