#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "storage/meta/log/log_store.h"
#include "tests/storage/meta/sim_store.h"
#include "tests/storage/meta/store_files.h"
#include "tests/support/testing/manual_executor.h"
#include "tests/support/testing/random_effects.h"
#include "tests/support/testing/seeds.h"
#include "tests/support/testing/status_matchers.h"
#include "tests/support/testing/temp_dir.h"

namespace skep::meta {
namespace {

using sim::DiskCall;
using sim::Unsynced;
using sim::VfsCall;
using skep::testing::FaultSpan;
using skep::testing::IsOk;
using skep::testing::ManualClock;
using skep::testing::ManualExecutor;
using skep::testing::RandomEffects;
using skep::testing::TempDir;

constexpr int kLogFaultUnits = 14;
constexpr uint64_t kLogFaultSeed = 5;

// A store on a disk that fails and loses power.
struct Machine : SimStore {
  Machine() {
    options.executor = &executor;
    options.clock = &clock;
    options.tables.checkpoint_frames = 8;
  }

  ManualClock clock;
  ManualExecutor executor{clock};
  std::unique_ptr<LogStore> store;

  // What a caller knows: what must be there, and what may be.
  StoredState sure;
  StoredState maybe;  // equals `sure` unless the last unit's outcome is unknown
  absl::Status last;
  int acknowledged = 0;

  // Opens and appends units until one fails for good; the tables follow every third.
  void Run() {
    absl::StatusOr<std::unique_ptr<LogStore>> opened = LogStore::Open(options);
    last = opened.status();
    if (!last.ok()) return;
    store = *std::move(opened);
    RandomEffects random(kLogFaultSeed);
    for (int i = 0; i < kLogFaultUnits; ++i) {
      const Effects unit = random.NextUnit(4);
      last = store->Append(unit);
      const ErrorReason reason = ReasonOf(last);
      if (last.ok()) {
        ApplyEffects(sure, unit);
        maybe = sure;
        ++acknowledged;
      } else if (reason == ErrorReason::kOutcomeUnknown) {
        ApplyEffects(maybe, unit);
        return;
      } else if (reason == ErrorReason::kCorruptStore) {
        return;
      }
      if (i % 3 == 2) executor.Advance(std::chrono::milliseconds(100));
    }
  }

  void ExpectKept(const std::string& in, const std::string& how) const {
    const absl::StatusOr<StoredState> loaded = LoadFromLog(in);
    ASSERT_THAT(loaded, IsOk()) << how;
    EXPECT_TRUE(*loaded == sure || *loaded == maybe)
        << how << ": " << acknowledged << " units were acknowledged, the store is at "
        << loaded->counters.seq << " after " << last;
  }
};

struct InjectedLogFault {
  std::string name;
  std::function<void(Machine&, int nth)> plan;
  std::function<bool(Machine&)> fired;
};

absl::Status DiskError(const char* name) {
  const std::string error = name;
  return MakeError(error == "ENOSPC" ? ErrorReason::kStorageUnwritable : ErrorReason::kInternal,
                   "injected " + error,
                   {{"errno", error}});
}

InjectedLogFault OfFs(const std::string& name,
                      std::optional<DiskCall> call,
                      const char* error,
                      FaultSpan span) {
  return {name + error + (span == FaultSpan::kOnce ? "Once" : "FromThere"),
          [=](Machine& machine, int nth) {
            machine.log.faults().Fail(call, nth, DiskError(error), span);
          },
          [](Machine& machine) { return machine.log.faults().fired(); }};
}

InjectedLogFault OfTables(const std::string& name, VfsCall call, int code, FaultSpan span) {
  return {name + (span == FaultSpan::kOnce ? "Once" : "FromThere"),
          [=](Machine& machine, int nth) { machine.vfs.faults().Fail(call, nth, code, span); },
          [](Machine& machine) { return machine.vfs.faults().fired(); }};
}

class LogFault : public ::testing::TestWithParam<InjectedLogFault> {};

// Fails the nth such call for n = 1, 2, … until a run meets no failure; each time all the ways in
// which it may end.
TEST_P(LogFault, IsToldHonestly) {
  const InjectedLogFault& fault = GetParam();
  int met = 0;
  for (int nth = 1;; nth += nth < 4 ? 1 : skep::testing::LoopStep(std::max(7, nth / 2))) {
    SCOPED_TRACE(nth);
    bool fired = false;
    {
      Machine machine;
      fault.plan(machine, nth);
      machine.Run();
      fired = fault.fired(machine);
      const TempDir killed = TempDir::InMemory();
      machine.SaveTo(killed);
      machine.ExpectKept(killed.path(), "after a kill");
      machine.store.reset();  // the fault stays
      machine.SaveTo(machine.dir);
      machine.ExpectKept(machine.dir.path(), "after an orderly end");
    }
    for (const Unsynced unsynced :
         {Unsynced::kLost, Unsynced::kKept, Unsynced::kFirstHalf, Unsynced::kSecondHalf}) {
      Machine machine;
      fault.plan(machine, nth);
      machine.Run();
      const TempDir image = TempDir::InMemory();
      machine.SavePowerCutTo(image, unsynced);
      machine.ExpectKept(image.path(),
                         "after a power cut " + std::to_string(static_cast<int>(unsynced)));
      if (!fired) {
        EXPECT_EQ(machine.acknowledged, kLogFaultUnits);
      }
    }
    if (HasFatalFailure() || HasNonfatalFailure()) return;
    if (!fired) break;
    ++met;
    ASSERT_LT(nth, 2'000);
  }
  EXPECT_GT(met, 0) << "no call was made to fail";
}

INSTANTIATE_TEST_SUITE_P(
    Calls,
    LogFault,
    ::testing::Values(
        OfFs("Write", DiskCall::kWriteAt, "ENOSPC", FaultSpan::kOnce),
        OfFs("Write", DiskCall::kWriteAt, "ENOSPC", FaultSpan::kFromThere),
        OfFs("Write", DiskCall::kWriteAt, "EIO", FaultSpan::kOnce),
        OfFs("Sync", DiskCall::kSyncData, "EIO", FaultSpan::kOnce),
        OfFs("Sync", DiskCall::kSyncData, "EIO", FaultSpan::kFromThere),
        OfFs("Any", std::nullopt, "EIO", FaultSpan::kOnce),
        OfFs("Any", std::nullopt, "EIO", FaultSpan::kFromThere),
        OfFs("Any", std::nullopt, "ENOSPC", FaultSpan::kOnce),
        OfFs("Any", std::nullopt, "ENOSPC", FaultSpan::kFromThere),
        OfTables("TablesFull", VfsCall::kWrite, SQLITE_FULL, FaultSpan::kOnce),
        OfTables("TablesFull", VfsCall::kWrite, SQLITE_FULL, FaultSpan::kFromThere),
        OfTables("TablesSync", VfsCall::kSync, SQLITE_IOERR_FSYNC, FaultSpan::kOnce),
        OfTables("TablesSync", VfsCall::kSync, SQLITE_IOERR_FSYNC, FaultSpan::kFromThere),
        OfTables("TablesWrite", VfsCall::kWrite, SQLITE_IOERR_WRITE, FaultSpan::kOnce),
        OfTables("TablesOpen", VfsCall::kOpen, SQLITE_CANTOPEN, FaultSpan::kOnce),
        OfTables("TablesOpen", VfsCall::kOpen, SQLITE_CANTOPEN, FaultSpan::kFromThere)),
    [](const auto& info) { return info.param.name; });

// The power goes after each call of the run: the nth and all later ones fail, and what was not
// synced is gone or torn. Then the start that follows is cut off at each of its calls, too.
TEST(LogPower, MayGoAgainInTheMiddleOfTheStart) {
  int cuts = 0;
  for (int nth = 1; cuts < 2000; nth += 7) {
    SCOPED_TRACE(nth);
    Machine machine;
    machine.log.faults().Fail(std::nullopt, nth, DiskError("EIO"), FaultSpan::kFromThere);
    machine.Run();
    const bool fired = machine.log.faults().fired();
    const TempDir image = TempDir::InMemory();
    machine.SavePowerCutTo(image, Unsynced::kFirstHalf);
    for (int again = 1;; ++again) {
      SCOPED_TRACE(again);
      Machine second;
      second.CopyFrom(image);
      second.log.faults().Fail(std::nullopt, again, DiskError("EIO"), FaultSpan::kFromThere);
      const absl::Status opened = LogStore::Open(second.options).status();
      const bool met = second.log.faults().fired();
      const TempDir cut = TempDir::InMemory();
      second.SavePowerCutTo(cut, Unsynced::kSecondHalf);
      machine.ExpectKept(cut.path(), "after a second power cut");
      if (::testing::Test::HasFailure()) return;
      ++cuts;
      if (!met) break;
    }
    if (!fired) break;
  }
  EXPECT_GT(cuts, 50);
}

}  // namespace
}  // namespace skep::meta
