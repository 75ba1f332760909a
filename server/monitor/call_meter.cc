#include "server/monitor/call_meter.h"

#include <algorithm>
#include <utility>

#include "server/loop/call.h"

namespace skep::monitor {

void CallMeter::Meter::Record(MonoTime start, const absl::Status& outcome) {
  const std::chrono::nanoseconds took = clock.MonoNow() - start;
  const auto& bounds = CallCounts::kBoundsMicros;
  const auto micros = std::chrono::ceil<std::chrono::microseconds>(took).count();
  ++counts.buckets[std::ranges::lower_bound(bounds, micros) - bounds.begin()];
  ++(outcome.ok() ? counts.succeeded : counts.failed[outcome.code()]);
  counts.total_time += took;
}

void CallMeter::Measure(loop::Method& method) {
  const std::string name = method.path.substr(method.path.rfind('/') + 1);
  Meter* const meter = &meters_.try_emplace(name, Meter{clock_}).first->second;
  method.run = [meter, run = std::move(method.run)](loop::CallContext& context) mutable {
    context.call.Observe([meter, start = context.now.mono](const absl::Status& outcome) {
      meter->Record(start, outcome);
    });
    return run(context);
  };
}

std::map<std::string, CallCounts> CallMeter::counts() const {
  std::map<std::string, CallCounts> counts;
  for (const auto& [name, meter] : meters_) counts[name] = meter.counts;
  return counts;
}

}  // namespace skep::monitor
