#include "storage/compact/cost_policy.h"

#include <chrono>
#include <vector>

#include <gtest/gtest.h>

namespace skep::compact {
namespace {

// A base of 1,000 MiB with deltas of these sizes in MiB.
CostDecision DecideFor(const std::vector<int64_t>& deltas, CostFacts cost = {}) {
  ObjectFacts facts{.base_bytes = 1000 << 20};
  for (const int64_t size : deltas) {
    cost.groups.push_back({++facts.delta_count, 1, size << 20});
    facts.delta_bytes += size << 20;
  }
  return DecideByCost(facts, cost, {});
}

TEST(DecideByCost, MergesOnlyTheNewerDeltasOfABusyPartition) {
  EXPECT_EQ(DecideFor({400, 50, 1}).type, std::nullopt);
  const CostDecision decision = DecideFor({400, 50, 9, 1, 1, 1, 1, 1, 1});
  EXPECT_EQ(decision.type, CompactionType::kMinor);
  EXPECT_EQ(decision.after_write_id, 2);
  EXPECT_EQ(decision.thresholds.delta_num, 8);
  EXPECT_EQ(decision.thresholds.delta_pct, 1);
}

TEST(DecideByCost, RewritesABusyBaseOncePerInterval) {
  constexpr std::chrono::minutes kAge(20);
  EXPECT_EQ(DecideFor({1001}).type, CompactionType::kMajor);
  const CostDecision early = DecideFor({1001}, {.base_age = kAge});
  EXPECT_EQ(early.type, std::nullopt);
  EXPECT_EQ(early.recheck_in, std::chrono::minutes(40));
  const CostDecision minor = DecideFor(std::vector<int64_t>(9, 200), {.base_age = kAge});
  EXPECT_EQ(minor.type, CompactionType::kMinor);
  EXPECT_TRUE(minor.reason.ends_with("compactor.rewrite_interval")) << minor.reason;
  const CostFacts on_s3{.base_age = kAge, .naming = OutputNaming::kTrino};
  EXPECT_EQ(DecideFor(std::vector<int64_t>(100, 1), on_s3).type, std::nullopt);
  EXPECT_EQ(DecideFor(std::vector<int64_t>(101, 1), on_s3).type, CompactionType::kMajor);
}

TEST(DecideByCost, TidiesAPartitionThatHasLatelyFallenQuiet) {
  const CostFacts quiet{.quiet_for = std::chrono::hours(2)};
  EXPECT_EQ(DecideFor({1, 1}).recheck_in, quiet.quiet_for);
  EXPECT_EQ(DecideFor({1, 1}, quiet).type, CompactionType::kMinor);
  EXPECT_EQ(DecideFor({101}, quiet).type, CompactionType::kMajor);
  EXPECT_EQ(DecideFor({80, 1}, quiet).type, std::nullopt);
  EXPECT_EQ(DecideFor({1, 1}, {.quiet_for = std::chrono::days(8)}).type, std::nullopt);
}

}  // namespace
}  // namespace skep::compact
