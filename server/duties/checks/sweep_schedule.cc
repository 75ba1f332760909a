#include "server/duties/checks/sweep_schedule.h"

#include <algorithm>

#include "storage/fs/location.h"

namespace skep::duties {

SweepSchedule::Scope SweepSchedule::DueScope(const state::SweepTarget& target,
                                             const SweepPeriods& periods,
                                             MonoTime now,
                                             fs::FileSystem& fs) const {
  if (now < not_before) return Scope::kNothing;
  if (!verified_all || target.suspended_at || target.damaged || target.has_unrecorded ||
      !problem.empty() || target.aborted_write_ids != aborted_count ||
      (periods.cleans && target.erased_at != erased_until) ||
      now >= *verified_all + periods.quiet_interval)
    return Scope::kAll;
  // If the listing at their deadline could not let them go, the next is as much later.
  const MonoTime aged = aging_since + periods.aborted_retention;
  if (!aging.empty() && now >= (listed_all < aged ? aged : listed_all + periods.aborted_retention))
    return Scope::kAll;
  const auto has_filled = [&](const std::string& dir) {
    const auto entries = fs.List(dir);
    return entries.ok() && !entries->empty();
  };
  if (!fs::IsUri(target.location) && std::ranges::any_of(empty_dirs, has_filled))
    return Scope::kAll;

  const auto& erasure_step = target.retention.erasure_step;
  std::chrono::milliseconds period = std::chrono::hours(1);
  if (periods.trash_retention.count() > 0) period = std::min(period, periods.trash_retention);
  if (target.retention.trash.count() > 0) period = std::min(period, target.retention.trash);
  if (erasure_step && now >= listed_all + std::min(period, *erasure_step / 2)) return Scope::kAll;
  return now >= began + period ? Scope::kActive : Scope::kNothing;
}

std::set<std::string> SweepSchedule::ActivePartitions(Timestamp trash_cutoff) const {
  std::set<std::string> active = used;
  for (const auto& [partition, oldest] : leftovers) {
    if (oldest <= trash_cutoff) active.insert(partition);
  }
  return active;
}

}  // namespace skep::duties
