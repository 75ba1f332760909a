#include "storage/compact/cost_policy.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "storage/base/counted.h"

namespace skep::compact {
namespace {

constexpr Thresholds kHiveThresholds;
constexpr std::chrono::hours kQuietPeriod(2);
// A partition that was written longer ago is probably seldom read.
constexpr std::chrono::days kRecentPeriod(7);
// Older deltas stay, so this is lower than Hive's threshold for the same mean.
constexpr int64_t kMaxBusyDeltas = 8;
constexpr int64_t kMaxDeferredDeltas = 100;

// The newest groups. An older one joins them unless it is much larger than they are together.
struct NewestDeltas {
  int64_t after_write_id = 0;
  int64_t groups = 0;
  int64_t directories = 0;
  bool has_deletes = false;
};

NewestDeltas ChooseNewestDeltas(const std::vector<DeltaGroup>& groups, int64_t directories) {
  constexpr int64_t kSizeRatio = 2, kMaxLeft = 6;
  NewestDeltas newest;
  int64_t bytes = 0;
  for (auto group = groups.rbegin(); group != groups.rend(); ++group) {
    if (newest.groups >= 2 && directories - newest.directories <= kMaxLeft &&
        group->bytes > kSizeRatio * bytes) {
      newest.after_write_id = group->max_write_id;
      break;
    }
    ++newest.groups;
    newest.directories += group->directories;
    newest.has_deletes |= group->delete_bytes > 0;
    bytes += group->bytes;
  }
  return newest;
}

CostDecision DecideWhileQuiet(const ObjectFacts& facts,
                              const CostFacts& cost,
                              const CostLimits& limits,
                              bool has_deletes) {
  Decision by_hive = Decide(facts, kHiveThresholds);
  const bool major = facts.base_bytes == 0 || MinorRunsAsMajor(cost.naming, has_deletes);
  const int64_t bytes = facts.delta_bytes + (major ? facts.base_bytes : 0);
  const int64_t outputs = has_deletes && !major ? 2 : 1;
  const bool pays =
      facts.delta_count > outputs && bytes / limits.large_bytes < std::ssize(cost.groups) - 1;
  if (by_hive.type || cost.quiet_for > kRecentPeriod || !pays) return {std::move(by_hive)};
  return {{major ? CompactionType::kMajor : CompactionType::kMinor,
           Counted(facts.delta_count, "delta directory") + ", and the writes have stopped"}};
}

CostDecision DecideWhileBusy(const ObjectFacts& facts,
                             const CostFacts& cost,
                             const CostLimits& limits,
                             int64_t delete_bytes) {
  const std::string count =
      Counted(facts.delta_count, "delta directory") + " in a large partition that is being written";
  const NewestDeltas newest = ChooseNewestDeltas(cost.groups, facts.delta_count);
  const bool has_minor = !MinorRunsAsMajor(cost.naming, newest.has_deletes);
  const int64_t limit = has_minor ? kMaxBusyDeltas : kHiveThresholds.delta_num;
  const bool too_many = facts.delta_count > limit;
  // A delete event takes about a tenth of the bytes of its row, or less.
  const bool outgrown = facts.delta_bytes + 10 * delete_bytes > facts.base_bytes &&
                        (facts.base_bytes > 0 || too_many);
  const bool wants_major = outgrown || (too_many && !has_minor);
  CostDecision decision{.thresholds = {.delta_pct = 1, .delta_num = limit}};
  if (wants_major &&
      (cost.base_age >= limits.rewrite_interval || facts.delta_count > kMaxDeferredDeltas)) {
    decision.type = CompactionType::kMajor;
    decision.reason =
        count + (outgrown ? ", which outweigh its base" : fmt::format(", more than {}", limit));
    return decision;
  }
  decision.recheck_in = kQuietPeriod - cost.quiet_for;
  if (too_many && has_minor) {
    decision.type = CompactionType::kMinor;
    decision.reason =
        fmt::format("{}, more than {}; the newest {} are merged", count, limit, newest.directories);
    if (wants_major)
      decision.reason += ", because its base is newer than compactor.rewrite_interval";
    decision.after_write_id = newest.after_write_id;
  } else if (wants_major) {
    decision.reason = count + ", but its base is newer than compactor.rewrite_interval";
    decision.recheck_in = std::min(*decision.recheck_in, limits.rewrite_interval - cost.base_age);
  } else {
    decision.reason = fmt::format("{}, not more than {}", count, limit);
  }
  return decision;
}

}  // namespace

bool MinorRunsAsMajor(OutputNaming naming, bool has_deletes) {
  return naming == OutputNaming::kTrino || (naming == OutputNaming::kHive3 && has_deletes);
}

std::vector<DeltaGroup> GroupDeltas(const acid::Selection& selection, const Sizes& sizes) {
  std::vector<DeltaGroup> groups;
  for (const acid::AcidDir& delta : selection.deltas) {
    if (groups.empty() || delta.name.min_write_id > groups.back().max_write_id)
      groups.emplace_back();
    DeltaGroup& group = groups.back();
    group.max_write_id = std::max(group.max_write_id, delta.name.max_write_id);
    ++group.directories;
    group.bytes += sizes.Of(delta.name.name);
    if (delta.name.kind == acid::DirKind::kDeleteDelta)
      group.delete_bytes += sizes.Of(delta.name.name);
  }
  return groups;
}

bool WeighsCost(const ObjectFacts& facts, const CostLimits& limits) {
  return facts.delta_bytes > 0 && facts.base_bytes + facts.delta_bytes >= limits.large_bytes &&
         !facts.too_many_aborts && !facts.old_abort;
}

CostDecision DecideByCost(const ObjectFacts& facts,
                          const CostFacts& cost,
                          const CostLimits& limits) {
  int64_t delete_bytes = 0;
  for (const DeltaGroup& group : cost.groups) delete_bytes += group.delete_bytes;
  return cost.quiet_for >= kQuietPeriod ? DecideWhileQuiet(facts, cost, limits, delete_bytes > 0)
                                        : DecideWhileBusy(facts, cost, limits, delete_bytes);
}

}  // namespace skep::compact
