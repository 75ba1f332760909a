#include "server/state/compaction/pools.h"

#include <algorithm>
#include <utility>

#include "server/state/compaction/compaction_rules.h"
#include "storage/base/quantities.h"
#include "storage/base/text.h"

namespace skep::state {
namespace {

constexpr int64_t kMinutesPerDay = 1440;

std::pair<std::string, std::string> SplitPool(std::string_view entry) {
  const size_t at = entry.rfind('=');
  if (at == std::string_view::npos) return {"*", std::string(entry)};
  return {CanonicalPool(TrimBlanks(entry.substr(0, at))),
          std::string(TrimBlanks(entry.substr(at + 1)))};
}

// -1 unless it is from "00:00" to "24:00".
int64_t MinuteOfDay(const std::string& text) {
  absl::Time time;
  if (text == "24:00") return kMinutesPerDay;
  return absl::ParseTime("%H:%M", text, &time, nullptr) && text.find(':') != std::string::npos
             ? absl::ToUnixSeconds(time) / 60
             : -1;
}

template <class T>
T OfPool(const std::map<std::string, T>& values, std::string_view pool) {
  auto found = values.find(CanonicalPool(pool));
  if (found == values.end()) found = values.find("*");
  return found == values.end() ? T() : found->second;
}

}  // namespace

bool Pools::Configure(const std::vector<std::string>& hours,
                      const std::vector<std::string>& budgets) {
  std::map<std::string, std::vector<Hours>> new_hours;
  std::map<std::string, int64_t> new_budgets;
  for (const std::string& entry : hours) {
    const auto [pool, text] = SplitPool(entry);
    const size_t dash = text.find('-');
    const size_t blank = text.find(' ');
    if (dash >= blank || blank == std::string::npos) return false;
    const std::string zone(TrimBlanks(text.substr(blank)));
    Hours one{.from = MinuteOfDay(text.substr(0, dash))};
    const int64_t to = MinuteOfDay(text.substr(dash + 1, blank - dash - 1));
    if (one.from < 0 || one.from == kMinutesPerDay || to < 0 || to == one.from) return false;
    // Abseil also takes a path, and "localtime", which would differ from host to host.
    if (zone[0] < 'A' || zone[0] > 'Z' || !absl::LoadTimeZone(zone, &one.zone)) return false;
    one.length = to - one.from + (to < one.from ? kMinutesPerDay : 0);
    new_hours[pool].push_back(one);
  }
  for (const std::string& entry : budgets) {
    const auto [pool, text] = SplitPool(entry);
    const int64_t bytes = ParseSize(text).value_or(-1);
    if ((bytes != 0 && bytes < 1024) || !new_budgets.emplace(pool, bytes).second) return false;
  }
  const absl::MutexLock lock(&mutex_);
  hours_ = std::move(new_hours);
  if (std::exchange(budgets_, new_budgets) != new_budgets) spent_until_.clear();
  return true;
}

Timestamp Pools::NextStart(std::string_view pool, Timestamp now) const {
  const absl::MutexLock lock(&mutex_);
  Timestamp first = Timestamp::max();
  for (const Hours& hours : OfPool(hours_, pool)) {
    Timestamp time = std::chrono::floor<std::chrono::minutes>(now);
    while (true) {
      const auto local = hours.zone.At(absl::FromChrono(time));
      const int64_t past =
          (local.cs.hour() * 60 + local.cs.minute() - hours.from + kMinutesPerDay) % kMinutesPerDay;
      if (past < hours.length) break;
      const Timestamp next = time + std::chrono::minutes(kMinutesPerDay - past);
      // A change of the clocks may skip the beginning, or go back to before the end.
      const bool changes = hours.zone.At(absl::FromChrono(next)).offset != local.offset;
      time = changes ? time + std::chrono::minutes(1) : next;
    }
    first = std::min(first, time);
  }
  return first == Timestamp::max() ? now : std::max(first, now);
}

int64_t Pools::BudgetOf(std::string_view pool) const {
  const absl::MutexLock lock(&mutex_);
  return OfPool(budgets_, pool);
}

bool Pools::IsLimited(std::string_view pool) const {
  const absl::MutexLock lock(&mutex_);
  return OfPool(budgets_, pool) > 0 || !OfPool(hours_, pool).empty();
}

std::chrono::milliseconds Pools::Spend(std::string_view pool, int64_t bytes, MonoTime now) {
  const auto budget = static_cast<double>(BudgetOf(pool));
  if (budget == 0) return {};
  const absl::MutexLock lock(&mutex_);
  MonoTime& until = spent_until_[CanonicalPool(pool)];
  // Time spent on computing is made up for, but an idle pool saves nothing.
  if (until + std::chrono::seconds(1) < now) until = now;
  // The limit keeps a worker's absurd report from stopping the pool.
  const std::chrono::duration<double> cost(std::min(static_cast<double>(bytes) / budget, 60.0));
  until += std::chrono::ceil<std::chrono::nanoseconds>(cost);
  return std::chrono::ceil<std::chrono::milliseconds>(std::max(until, now) - now);
}

}  // namespace skep::state
