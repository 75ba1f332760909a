#include "server/duties/checks/write_id_times.h"

#include <chrono>
#include <iterator>

namespace skep::duties {

void WriteIdTimes::Observe(WriteId next, MonoTime now) {
  if (unissued_at_.size() >= 2) {
    const auto last = std::prev(unissued_at_.end());
    if (last->second < std::prev(last)->second + std::chrono::hours(1)) unissued_at_.erase(last);
  }
  unissued_at_[next.value()] = now;
}

std::map<int64_t, Timestamp> WriteIdTimes::Periods(Timestamp storage_time, MonoTime now) const {
  constexpr std::chrono::minutes kClockDrift{5};
  std::map<int64_t, Timestamp> periods;
  for (const auto& [first, time] : unissued_at_) {
    periods[first] =
        storage_time - std::chrono::ceil<std::chrono::milliseconds>(now - time) - kClockDrift;
  }
  return periods;
}

}  // namespace skep::duties
