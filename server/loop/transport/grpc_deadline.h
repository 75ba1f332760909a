#pragma once

// Converts deadlines between Skep's monotonic clock and gRPC's clocks. Their epochs may differ, so
// only the remaining time is carried over. `now` is the current time of Skep's clock.

#include <algorithm>
#include <chrono>
#include <cstdint>

#include <grpc/support/time.h>

#include "storage/base/clock.h"

namespace skep::loop {

inline gpr_timespec ToGrpcDeadline(MonoTime deadline, MonoTime now) {
  if (deadline <= now) return gpr_inf_past(GPR_CLOCK_MONOTONIC);
  const std::chrono::nanoseconds remaining = deadline - now;
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                      gpr_time_from_nanos(remaining.count(), GPR_TIMESPAN));
}

inline MonoTime FromGrpcDeadline(gpr_timespec deadline, MonoTime now) {
  // A client can send a timeout that does not fit in 64 bits of nanoseconds.
  constexpr int64_t kMaxSeconds = std::chrono::seconds(std::chrono::years(100)).count();
  const gpr_timespec remaining = gpr_convert_clock_type(deadline, GPR_TIMESPAN);
  return now + std::chrono::seconds(std::clamp(remaining.tv_sec, -kMaxSeconds, kMaxSeconds)) +
         std::chrono::nanoseconds(remaining.tv_nsec);
}

}  // namespace skep::loop
