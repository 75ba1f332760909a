#include "server/state/compaction/pools.h"

#include <array>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/duties/explain.h"
#include "storage/fs/metered_file_system.h"
#include "tests/server/duties/duty_world.h"

namespace skep::duties {
namespace {

using namespace std::chrono_literals;
using ::testing::AllOf;
using ::testing::Ge;
using ::testing::HasSubstr;
using ::testing::Le;

Timestamp UtcTime(const std::string& text) {
  absl::Time time;
  EXPECT_TRUE(absl::ParseTime("%Y-%m-%d %H:%M", text, &time, nullptr)) << text;
  return Timestamp(std::chrono::milliseconds(absl::ToUnixMillis(time)));
}

// Berlin's clocks go from 03:00 to 02:00 at 2026-10-25 01:00 UTC, and from 02:00 to 03:00 at
// 2027-03-28 01:00 UTC.
TEST(PoolHours, FollowTheClocksOfTheirZone) {
  const std::vector<std::array<const char*, 3>> cases = {
      {"22:00-06:00 Europe/Berlin", "2026-10-01 19:59", "2026-10-01 20:00"},
      {"22:00-06:00 Europe/Berlin", "2026-10-01 22:00", "2026-10-01 22:00"},  // midnight
      {"22:00-06:00 Europe/Berlin", "2026-10-02 03:59", "2026-10-02 03:59"},
      {"22:00-06:00 Europe/Berlin", "2026-10-02 04:00", "2026-10-02 20:00"},
      {"22:00-06:00 Europe/Berlin", "2026-10-25 04:59", "2026-10-25 04:59"},  // nine hours
      {"22:00-06:00 Europe/Berlin", "2026-10-25 05:00", "2026-10-25 21:00"},
      {"22:00-06:00 Europe/Berlin", "2027-03-28 03:59", "2027-03-28 03:59"},  // seven hours
      {"22:00-06:00 Europe/Berlin", "2027-03-28 04:00", "2027-03-28 20:00"},
      {"04:00-05:00 Europe/Berlin", "2026-10-24 12:00", "2026-10-25 03:00"},
      {"04:00-05:00 Europe/Berlin", "2027-03-27 12:00", "2027-03-28 02:00"},
      {"02:30-04:00 Europe/Berlin", "2026-10-24 12:00", "2026-10-25 00:30"},  // it begins twice
      {"02:30-04:00 Europe/Berlin", "2026-10-25 01:10", "2026-10-25 01:30"},
      {"01:00-02:30 Europe/Berlin", "2026-10-25 00:40", "2026-10-25 01:00"},  // it ends twice
      {"02:30-04:00 Europe/Berlin", "2027-03-27 12:00", "2027-03-28 01:00"},  // it begins late
      {"02:00-03:00 Europe/Berlin", "2027-03-27 12:00", "2027-03-29 00:00"},  // it is skipped
      {"22:00-00:00 Asia/Kathmandu", "2026-10-01 18:15", "2026-10-02 16:15"},
      {"00:00-24:00 UTC", "2026-10-01 23:59", "2026-10-01 23:59"},
      {"9:00-17:00 America/Port-au-Prince", "2026-12-01 00:00", "2026-12-01 14:00"},
  };
  for (const auto& [hours, now, start] : cases) {
    state::Pools pools;
    ASSERT_TRUE(pools.Configure({hours}, {})) << hours;
    EXPECT_EQ(FormatRfc3339(pools.NextStart("", UtcTime(now))), FormatRfc3339(UtcTime(start)))
        << hours << " at " << now;
  }
}

TEST(PoolSettings, OfAPoolReplaceTheGeneralOnes) {
  state::Pools pools;
  ASSERT_TRUE(pools.Configure({"22:00-23:00 UTC", "Big=12:00-13:00 UTC", "big = 03:00-04:00 UTC"},
                              {"1KiB", "default=2MiB", "big=0B"}));
  EXPECT_EQ(pools.NextStart("other", UtcTime("2026-10-01 00:00")), UtcTime("2026-10-01 22:00"));
  EXPECT_EQ(pools.NextStart("BIG", UtcTime("2026-10-01 00:00")), UtcTime("2026-10-01 03:00"));
  EXPECT_EQ(pools.NextStart("big", UtcTime("2026-10-01 04:00")), UtcTime("2026-10-01 12:00"));
  EXPECT_EQ(pools.BudgetOf("other"), 1024);
  EXPECT_EQ(pools.BudgetOf(""), 2 << 20);
  EXPECT_EQ(pools.BudgetOf("big"), 0);
}

TEST(PoolSettings, ThatAreInvalidChangeNothing) {
  state::Pools pools;
  for (const char* hours : {"",
                            "22:00-06:00",
                            "22:00-06:00 ",
                            "22-06 UTC",
                            "22:00 UTC",
                            "22:00-22:00 UTC",
                            "24:00-06:00 UTC",
                            "22:00-24:01 UTC",
                            "22:60-23:00 UTC",
                            "22:00-06:00 Europe/Berlim",
                            "22:00-06:00 localtime",
                            "22:00-06:00 /etc/localtime"})
    EXPECT_FALSE(pools.Configure({hours}, {"1MiB"})) << hours;
  for (const char* budget : {"", "50", "1023B", "-1MiB", "big="})
    EXPECT_FALSE(pools.Configure({"22:00-06:00 UTC"}, {budget})) << budget;
  EXPECT_FALSE(pools.Configure({}, {"big=1MiB", "BIG=2MiB"}));
  EXPECT_FALSE(pools.IsLimited(""));
}

// The clock starts at 2026-10-01 00:00 UTC.
class PoolsTest : public ::testing::Test {
 protected:
  void Configure(const std::vector<std::string>& hours, const std::vector<std::string>& budgets) {
    ASSERT_TRUE(options_.pools->Configure(hours, budgets));
  }
  void AdvanceTo(const std::string& time) {
    world_.clock.Advance(UtcTime(time) - world_.clock.Now());
  }

  void Fill(const std::string& name, const Properties& properties = {}) {
    world_.CreateTable(name, "", properties);
    for (int i = 0; i < 3; ++i) world_.InsertOne(name);
  }
  state::EnqueuedCompaction Request(const std::string& name,
                                    const std::string& initiator,
                                    CompactionType type = CompactionType::kMajor) {
    return *world_.port.Do([&](state::State& s, state::Now now, state::Unit& unit) {
      return s.compactions().Enqueue(
          {.table = NameOf(name), .type = type, .initiator = initiator}, now, unit);
    });
  }
  CompactionId Queue(const std::string& name, const std::string& initiator = "initiator") {
    Fill(name);
    return Request(name, initiator).id;
  }
  CompactionId Claim(const std::string& worker = "w", const std::string& pool = "") {
    const auto claimed = *world_.port.Do([&](state::State& s, state::Now now, state::Unit& unit) {
      return s.compactions().Claim({worker, pool}, now, unit);
    });
    return claimed ? claimed->row.id : CompactionId();
  }
  std::chrono::milliseconds Spend(CompactionId id, int64_t bytes) {
    return world_.port.state().compactions().Spend(id, bytes, world_.port.Now());
  }
  CompactionState StateOf(CompactionId id) const { return world_.Compaction(id).state; }

  state::Options options_;
  DutyWorld world_{options_};
};

TEST_F(PoolsTest, AutomaticWorkStartsWhenExplainSaysAcrossBothChangesOfTheClocks) {
  Configure({"04:00-05:00 Europe/Berlin"}, {});
  for (const auto& [name, queued, start] :
       {std::array{"autumn", "2026-10-24 12:00", "2026-10-25 03:00"},
        std::array{"spring", "2027-03-27 12:00", "2027-03-28 02:00"}}) {
    AdvanceTo(queued);
    const CompactionId id = Queue(name);
    world_.port.Restart();
    const auto entries =
        ExplainCompaction(world_.fs,
                          *ReadCompactionFacts(world_.port.state(), NameOf(name), ""),
                          {},
                          {.pools = options_.pools},
                          world_.clock.Now());
    EXPECT_THAT(entries->front().blocked_by,
                HasSubstr("hours, which begin at " + FormatRfc3339(UtcTime(start))));
    world_.clock.Advance(UtcTime(start) - world_.clock.Now() - 1ms);
    world_.WorkOnce();
    EXPECT_EQ(StateOf(id), CompactionState::kInitiated);
    world_.clock.Advance(1ms);
    world_.WorkOnce();
    EXPECT_EQ(StateOf(id), CompactionState::kReadyForCleaning);
  }
}

TEST_F(PoolsTest, HoursLastOverMidnight) {
  Configure({"22:00-06:00 UTC"}, {});
  const CompactionId first = Queue("a");
  const CompactionId second = Queue("b");
  Queue("c");
  AdvanceTo("2026-10-01 23:59");
  EXPECT_EQ(Claim(), first);
  AdvanceTo("2026-10-02 00:01");
  EXPECT_EQ(Claim(), second);
  AdvanceTo("2026-10-02 06:00");
  EXPECT_EQ(Claim(), CompactionId());
}

TEST_F(PoolsTest, WorkThatSomebodyWaitsForGoesAhead) {
  Configure({"22:00-23:00 UTC"}, {"1KiB"});
  Queue("waiting");
  int number = 0;
  for (const char* who : {"desk-manual", "sweeper", "metastore endpoint", "initiator-urgent"}) {
    const CompactionId id = Queue("t" + std::to_string(++number), who);
    EXPECT_EQ(Claim(), id) << who;
    EXPECT_EQ(Spend(id, 1 << 20), 0ms) << who;
  }
  EXPECT_EQ(Claim(), CompactionId());
}

TEST_F(PoolsTest, OnlyAPoolWithLimitsChangesTheOrderOfItsQueue) {
  const CompactionId first = Queue("a");
  Queue("b");
  const CompactionId manual = Queue("c", "desk-manual");
  EXPECT_FALSE(Request("a", "desk-manual").accepted);
  EXPECT_EQ(Claim(), first);
  Configure({}, {"1MiB"});
  EXPECT_EQ(Claim(), manual);
}

TEST_F(PoolsTest, ARequestReplacesAWaitingCompaction) {
  Configure({"22:00-23:00 UTC"}, {});
  Fill("t");
  const CompactionId waiting = Request("t", "initiator", CompactionType::kMinor).id;
  EXPECT_FALSE(Request("t", "initiator").accepted);
  const state::EnqueuedCompaction erasure = Request("t", "sweeper");
  EXPECT_TRUE(erasure.accepted);
  EXPECT_EQ(StateOf(waiting), CompactionState::kCancelled);
  EXPECT_EQ(Claim(), erasure.id);
}

TEST_F(PoolsTest, ARequestTakesARunningCompactionOutOfTheBudget) {
  Configure({}, {"1KiB"});
  const CompactionId id = Queue("t");
  ASSERT_EQ(Claim(), id);
  EXPECT_EQ(Spend(id, 1024), 1s);
  EXPECT_EQ(Request("t", "desk-manual").id, id);
  EXPECT_EQ(StateOf(id), CompactionState::kWorking);
  EXPECT_EQ(Spend(id, 1024), 0s);
}

TEST_F(PoolsTest, TheBudgetDoesNotKeepARequestFromTheOnlyWorker) {
  Configure({}, {"1KiB"});
  const CompactionId slow = Queue("t");
  ASSERT_EQ(Claim(), slow);
  const CompactionId manual = Queue("u", "desk-manual");
  EXPECT_EQ(Spend(slow, 1024), 1s);
  world_.clock.Advance(3s);
  EXPECT_EQ(Spend(slow, 1024), 0s);
  ASSERT_EQ(Claim("other"), manual);
  EXPECT_EQ(Spend(slow, 1024), 1s);
}

TEST_F(PoolsTest, TheDefaultPoolTakesOverOnlyInTheHoursOfTheRequest) {
  Configure({"night=22:00-23:00 UTC"}, {});
  Fill("t", {{"hive.compactor.worker.pool", "night"}});
  const CompactionId id = Request("t", "initiator").id;
  AdvanceTo("2026-10-01 13:00");
  EXPECT_EQ(Claim(), CompactionId());
  AdvanceTo("2026-10-01 22:00");
  EXPECT_EQ(Claim(), id);
}

TEST_F(PoolsTest, SeveralWorkersShareTheBudget) {
  constexpr int64_t kBudget = 10 << 20;
  Configure({}, {"10MiB"});
  std::vector<std::pair<MonoTime, CompactionId>> workers;  // when each asks next
  for (const char* name : {"a", "b", "c"}) {
    Queue(name);
    workers.emplace_back(world_.clock.MonoNow() + 1min, Claim(name));  // an idle minute
  }
  const MonoTime began = workers.front().first;
  MonoTime ended;
  for (int step = 0; step < 600; ++step) {
    auto& [next, id] = *std::ranges::min_element(workers);
    world_.clock.Advance(next - world_.clock.MonoNow());
    next += Spend(id, kBudget / 10) + (step % 7) * 40ms;  // the pause, and then the work
    ended = std::max(ended, next);
  }
  EXPECT_THAT(60.0s / (ended - began), AllOf(Ge(0.99), Le(1)));
}

// Answers at once what the worker waits for, and lets time pass when it sleeps.
class PromptWorld final : public state::WorkerQueue, public Clock {
 public:
  explicit PromptWorld(DutyWorld& world) : world_(world) {}

  void Claim(const state::ClaimCompaction& command, Claimed done) override {
    world_.queue.Claim(command, std::move(done));
  }
  void Heartbeat(const state::HeartbeatCompaction& command, Done done) override {
    world_.queue.Heartbeat(command, std::move(done));
  }
  void Spend(CompactionId id, int64_t bytes, Pause done) override {
    done(world_.port.state().compactions().Spend(id, bytes, world_.port.Now()));
  }
  void Publish(const state::PublishCompaction& command, Done done) override {
    world_.queue.Publish(command, std::move(done));
  }
  void Fail(const state::FinishCompaction& command, Done done) override {
    world_.queue.Fail(command, std::move(done));
  }
  Timestamp Now() const override { return world_.clock.Now(); }
  MonoTime MonoNow() const override { return world_.clock.MonoNow(); }
  void SleepUntil(MonoTime deadline, std::stop_token /*stop*/) override {
    world_.clock.Advance(deadline - MonoNow());
  }

 private:
  DutyWorld& world_;
};

TEST_F(PoolsTest, AWorkerReadsAndWritesAtTheRateOfTheBudget) {
  Configure({}, {"1KiB"});
  const std::array ids = {Queue("t"), Queue("u")};
  int64_t bytes = 0;
  Worker::Options options;
  options.merge = [&](fs::FileSystem& fs, const compact::CompactionRequest& request) {
    fs::MeteredFileSystem counting(fs, 1 << 20, [&](int64_t more) { bytes += more; });
    return compact::RunCompaction(counting, request);
  };
  PromptWorld prompt(world_);
  Worker worker(options, prompt, world_.executor, prompt, world_.fs);
  const MonoTime began = world_.clock.MonoNow();
  world_.RunOnce(worker);
  for (const CompactionId id : ids) EXPECT_EQ(StateOf(id), CompactionState::kReadyForCleaning);
  EXPECT_THAT(bytes * 1.0s / 1024 / (world_.clock.MonoNow() - began), AllOf(Ge(0.99), Le(1)));
  EXPECT_EQ(world_.Rows(world_.Open(), "t").size(), 3);
}

}  // namespace
}  // namespace skep::duties
