#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include <absl/status/status.h>

#include "storage/base/clock.h"

namespace skep::loop {
struct Method;
}

namespace skep::monitor {

struct CallCounts {
  // Upper bounds of the latency buckets. One more bucket holds the rest.
  static constexpr std::array<std::chrono::microseconds::rep, 9> kBoundsMicros = {
      250, 1'000, 2'500, 10'000, 25'000, 100'000, 250'000, 1'000'000, 10'000'000};

  int64_t succeeded = 0;
  std::map<absl::StatusCode, int64_t> failed;
  std::array<int64_t, kBoundsMicros.size() + 1> buckets{};
  std::chrono::nanoseconds total_time{0};
};

// Counts and times calls and session operations, by method. Confined to the loop's thread once that
// runs; must outlive the methods it measures.
class CallMeter {
 public:
  explicit CallMeter(const Clock& clock) : clock_(clock) {}

  void Measure(loop::Method& method);
  std::map<std::string, CallCounts> counts() const;

 private:
  struct Meter {
    const Clock& clock;
    CallCounts counts = {};

    void Record(MonoTime start, const absl::Status& outcome);
  };

  const Clock& clock_;
  std::map<std::string, Meter> meters_;
};

}  // namespace skep::monitor
