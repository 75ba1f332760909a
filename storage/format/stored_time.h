#pragma once

#include <cstdint>
#include <optional>

#include "storage/format/orc/zone.h"
#include "storage/model/calendar.h"
#include "storage/model/temporal.h"

namespace skep::format {

// Applies a conversion of days, such as HybridToProleptic, to a timestamp in microseconds.
template <class Convert>
std::optional<int64_t> ConvertDayOf(int64_t micros, Convert convert) {
  if (micros >= kGregorianStart * kMicrosPerDay) return micros;
  if (micros < kMinWallMicros - 3 * kMicrosPerDay) return std::nullopt;
  const int64_t day = FloorDivide(micros, kMicrosPerDay);
  const std::optional<int64_t> converted = convert(day);
  if (!converted) return std::nullopt;
  return micros + (*converted - day) * kMicrosPerDay;
}

// Hive shifts timestamps from its time zone to UTC when it writes Parquet or Avro, and by default
// counts days before 1582 in the Julian calendar. This undoes both; nullopt means out of range.
struct StoredTime {
  orc::WriterZone zone = orc::WriterZone::Utc();
  bool hybrid = false;

  std::optional<int64_t> Day(int64_t stored) const {
    return hybrid ? HybridToProleptic(stored) : stored;
  }
  std::optional<int64_t> Micros(int64_t stored) const {
    if (stored < 2 * kMinWallMicros || stored > 2 * kMaxWallMicros) return std::nullopt;
    const int64_t seconds = FloorDivide(stored, kMicrosPerSecond);
    const int64_t wall = stored + (zone.ToWall(seconds) - seconds) * kMicrosPerSecond;
    return hybrid ? ConvertDayOf(wall, HybridToProleptic) : wall;
  }
};

}  // namespace skep::format
