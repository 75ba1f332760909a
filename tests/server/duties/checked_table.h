#pragma once

// Fixtures for the checks of a table against the store.

#include <atomic>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "server/duties/checks/sweeper.h"
#include "server/duties/checks/table_checker.h"
#include "storage/base/status_macros.h"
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
    TableChecker::SuspendTables(state());
  }

  // Waits as a call does.
  absl::Status Need(std::optional<Names> partitions, CheckNeed::Use use = CheckNeed::Use::kRead) {
    const CheckNeed need{table_, std::move(partitions), use};
    checker_.Begin(state(), table_);
    while (!Verdict(need).ok()) {
      bool woken = false;
      const auto waiter = std::make_shared<TableChecker::Waiter>([&] { woken = true; });
      if (!checker_.Await(state(), need, waiter)) break;
      while (!woken && world_.executor.RunOne()) {
      }
      if (!woken) return absl::InternalError("the waiter was not called");
    }
    return Verdict(need);
  }

  absl::Status Verdict(const CheckNeed& need) {
    return checker_.Verdict(state(), need, world_.clock.MonoNow());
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

 private:
  absl::Status CheckUse(const std::string& path, fs::PathUse /*use*/) override {
    requests += path.find("/k=") != std::string::npos ? 1 : 0;
    for (const std::string& dir : denied) {
      if (path.starts_with(dir)) return MakeError(ErrorReason::kStorageUnreadable, "denied");
    }
    return absl::OkStatus();
  }
};

// A table that can be written while it is checked. Another system writes to it too.
class SharedTableTest : public TableCheckerTest {
 protected:
  void SetUp() override {
    table_ = world_.CreateTable("p", "k int").id;
    for (int k = 1; k <= 3; ++k) world_.InsertOne("p", "k=" + std::to_string(k));
  }

  void KillAndStart() {
    world_.port.Restart();
    checks_.emplace(world_, fs_);
    TableChecker::SuspendTables(state());
  }

  // Also runs the next server until the table can be written.
  void Restart() {
    KillAndStart();
    checks_->checker.Begin(state(), table_);
    checks_->executor.RunOne();
    world_.executor.RunReady();
    ASSERT_TRUE(state().files().ConditionOf(table_).writes_by_partition);
  }

  std::string WriteDelta(const std::string& partition, WriteId id) {
    const std::string name = acid::DeltaDirName(acid::DirKind::kDelta, id, id, 0);
    compact::WriteAcidFile(
        world_.fs, world_.Dir("p", partition), name, {{.write_id = id.value(), .id = -1}});
    return fs::JoinPath(world_.Dir("p", partition), name);
  }

  // Begins a write to k=1, as Skep's own writers do. Returns its directory.
  std::string BeginWrite(TxnId txn) {
    const WriteId id = world_.Table("p").next_write_id;
    EXPECT_TRUE(world_.port
                    .Do([&](state::State& s, state::Now now, state::Unit& unit) {
                      const state::AllocateWriteIds command{
                          .table = NameOf("p"), .txns = {txn}, .declares_partitions = true};
                      SKEP_RETURN_IF_ERROR(s.Allocate(command, now, unit).status());
                      return s.AddWrites({txn, NameOf("p"), {"k=1"}, WriteOp::kInsert}, now, unit);
                    })
                    .ok());
    return WriteDelta("k=1", id);
  }

  std::string AbortWrite() {
    const TxnId txn = world_.Open();
    std::string dir = BeginWrite(txn);
    world_.Abort(txn);
    return dir;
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
    return {{.interval = interval}, world_.port, world_.executor, world_.clock, fs_};
  }

  absl::Status Suspension() { return state().files().CheckNotSuspended(table_); }

  struct Checks {
    Checks(DutyWorld& world, fs::FileSystem& fs)
        : executor(world.clock),
          checker(
              {.many_partitions = 2, .is_store_current = [](const std::string&) { return true; }},
              world.port,
              executor,
              fs) {}
    testing::ManualExecutor executor;
    TableChecker checker;
  };
  DenyingFs fs_{world_.fs};
  std::optional<Checks> checks_;
};

}  // namespace skep::duties
