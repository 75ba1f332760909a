#pragma once

// Fixtures for the checks of a table against the store.

#include <atomic>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "server/duties/checks/sweeper.h"
#include "server/duties/checks/table_checker.h"
#include "server/state/table_check.h"
#include "storage/fs/forwarding_file_system.h"
#include "tests/server/duties/duty_world.h"

namespace skep::duties {

// A table "p" with so many partitions that they can be checked one by one.
class TableCheckerTest : public ::testing::Test {
 protected:
  using Names = std::vector<std::string>;

  void SetUp() override {
    table_ = world_.CreateTable("p", "k int").id;
    for (int k = 1; k <= 60; ++k) world_.InsertOne("p", "k=" + std::to_string(k));
    backup_ = world_.port.stored();
  }

  void RestartOnBackup() {
    world_.port.stored() = backup_;
    world_.port.Restart();
    checker_.SuspendTables(state());
  }

  // Waits as a call does.
  absl::Status Need(std::optional<Names> partitions, CheckNeed::Use use = CheckNeed::Use::kRead) {
    const CheckNeed need{table_, std::move(partitions), use};
    checker_.Begin(state(), table_);
    while (!checker_.Verdict(state(), need).ok()) {
      bool woken = false;
      const auto waiter = std::make_shared<TableChecker::Waiter>([&] { woken = true; });
      if (!checker_.Await(state(), need, waiter)) break;
      while (!woken && world_.executor.RunOne()) {
      }
      if (!woken) return absl::InternalError("the waiter was not called");
    }
    return checker_.Verdict(state(), need);
  }

  absl::Status TryToGetWriteId() {
    const TxnId txn = world_.Open();
    return world_.port.Do([&](state::State& s, state::Now now, state::Unit& unit) {
      return s.Allocate({NameOf("p"), {txn}}, now, unit).status();
    });
  }

  state::State& state() { return world_.port.state(); }

  DutyWorld world_;
  TableId table_;
  StoredState backup_;
  TableChecker checker_{{.many_partitions = 2}, world_.port, world_.executor, world_.fs};
};

// The server's view of a storage that only the clients may read whole.
class DenyingFs final : public fs::ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;
  std::set<std::string> denied;
  std::atomic<int> requests = 0;  // in partitions
  std::chrono::minutes lead{0};   // of the storage's clock over the real one

  absl::StatusOr<fs::FileInfo> Stat(const std::string& path) override {
    absl::StatusOr<fs::FileInfo> info = ForwardingFileSystem::Stat(path);
    if (info.ok() && path.find(".clock") != std::string::npos) info->modified += lead;
    return info;
  }

 private:
  absl::Status CheckUse(const std::string& path, fs::PathUse /*use*/) override {
    requests += path.find("/k=") != std::string::npos ? 1 : 0;
    for (const std::string& dir : denied) {
      if (path.starts_with(dir)) return MakeError(ErrorReason::kStorageUnreadable, "denied");
    }
    return absl::OkStatus();
  }
};

// The same table with a watermark. Another system writes to it while the server is down.
class ProvisionalTableTest : public TableCheckerTest {
 protected:
  void SetUp() override {
    table_ = world_.CreateTable("p", "k int").id;
    for (int k = 1; k <= 3; ++k) world_.InsertOne("p", "k=" + std::to_string(k));
    checks_.emplace(world_, fs_);
  }

  void KillAndStart() {
    checks_->watermarks.Review(state());
    world_.executor.RunReady();
    AwaitLaterFileTimes();
    world_.port.Restart();
    checks_.emplace(world_, fs_);
    checks_->checker.SuspendTables(state());
  }

  // Also runs the next server until the table can be written.
  void Restart() {
    KillAndStart();
    checks_->checker.Begin(state(), table_);
    checks_->executor.RunOne();
    world_.executor.RunReady();
    ASSERT_TRUE(state::ProvisionalSince(Suspension()));
  }

  void AwaitLaterFileTimes() {
    const std::string path = world_.Warehouse() + "/clock";
    const auto now = [&] {
      std::ofstream(path) << "x";
      return world_.fs.Stat(path).value().modified;
    };
    for (const Timestamp before = now(); now() == before;) {
    }
  }

  std::string WriteDelta(const std::string& partition, WriteId id) {
    const std::string name = acid::DeltaDirName(acid::DirKind::kDelta, id, id, 0);
    compact::WriteAcidFile(
        world_.fs, world_.Dir("p", partition), name, {{.write_id = id.value(), .id = -1}});
    std::string dir = fs::JoinPath(world_.Dir("p", partition), name);
    for (const std::string& path : {dir, dir + "/bucket_00000"})
      std::filesystem::last_write_time(path, std::filesystem::last_write_time(path) + fs_.lead);
    return dir;
  }

  void Write(bool commits) {
    if (commits) return world_.InsertOne("p", "k=1");
    const TxnId txn = world_.Open();
    WriteDelta("k=1", world_.Allocate(txn, "p"));
    world_.Abort(txn);
  }

  void FinishCheck() {
    do {
      world_.executor.RunReady();
    } while (checks_->executor.RunOne());
  }

  void Sweep() {
    Sweeper sweeper = MakeSweeper();
    world_.RunOnce(sweeper);
  }

  Sweeper MakeSweeper(std::chrono::milliseconds interval = std::chrono::seconds(5)) {
    return {{.interval = interval,
             .aborted_retention = std::chrono::days(7),
             .quiet_interval = quiet_interval_,
             .watermarks = &checks_->watermarks},
            world_.port,
            world_.executor,
            world_.clock,
            fs_};
  }

  absl::Status Suspension() { return state().files().CheckNotSuspended(table_); }

  struct Checks {
    Checks(DutyWorld& world, fs::FileSystem& fs)
        : executor(world.clock),
          watermarks({.roots = {world.Warehouse()}, .many_partitions = 2},
                     world.executor,
                     world.clock,
                     fs),
          checker({.many_partitions = 2, .watermarks = &watermarks}, world.port, executor, fs) {}
    testing::ManualExecutor executor;
    Watermarks watermarks;
    TableChecker checker;
  };
  std::chrono::hours quiet_interval_ = std::chrono::days(7);
  DenyingFs fs_{world_.fs};
  std::optional<Checks> checks_;
};

}  // namespace skep::duties
