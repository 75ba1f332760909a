#include "storage/format/orc/zone.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/time/time.h>

#include "storage/base/text.h"
#include "storage/format/orc/encoding/time_code.h"
#include "storage/model/errors.h"

namespace skep::orc {

namespace {

constexpr int64_t kFirstTransition =
    -2208988800;  // 1900-01-01: before it Java knows the standard offset only

bool IsUtc(std::string_view name) {
  constexpr std::array<std::string_view, 7> kNames{
      "", "UTC", "GMT", "Etc/UTC", "Etc/GMT", "Z", "Zulu"};
  return std::ranges::count(kNames, name) > 0;
}

// "GMT+8", "GMT-08:00", "UTC+05:30".
std::optional<int64_t> FixedOffset(std::string_view name) {
  if (!name.starts_with("GMT") && !name.starts_with("UTC")) return std::nullopt;
  name.remove_prefix(3);
  if (name.empty() || (name[0] != '+' && name[0] != '-')) return std::nullopt;
  const int64_t sign = name[0] == '-' ? -1 : 1;
  name.remove_prefix(1);
  int64_t hours = 0, minutes = 0, digits = 0;
  bool in_minutes = false;
  for (const char c : name) {
    if (c == ':' && !in_minutes && digits > 0) {
      in_minutes = true;
      digits = 0;
      continue;
    }
    if (c < '0' || c > '9' || ++digits > 2) return std::nullopt;
    int64_t& part = in_minutes ? minutes : hours;
    part = part * 10 + (c - '0');
  }
  if (digits == 0 || hours > 18 || minutes > 59) return std::nullopt;
  return sign * (hours * 3600 + minutes * 60);
}

// Java's ids of three letters (java.time.ZoneId.SHORT_IDS): a JVM that was started with one writes
// it.
std::string_view LongName(std::string_view name) {
  constexpr std::pair<std::string_view, std::string_view> kAliases[] = {
      {"ACT", "Australia/Darwin"},
      {"AET", "Australia/Sydney"},
      {"AGT", "America/Argentina/Buenos_Aires"},
      {"ART", "Africa/Cairo"},
      {"AST", "America/Anchorage"},
      {"BET", "America/Sao_Paulo"},
      {"BST", "Asia/Dhaka"},
      {"CAT", "Africa/Harare"},
      {"CNT", "America/St_Johns"},
      {"CST", "America/Chicago"},
      {"CTT", "Asia/Shanghai"},
      {"EAT", "Africa/Addis_Ababa"},
      {"ECT", "Europe/Paris"},
      {"EST", "GMT-05:00"},
      {"HST", "GMT-10:00"},
      {"IET", "America/Indiana/Indianapolis"},
      {"IST", "Asia/Kolkata"},
      {"JST", "Asia/Tokyo"},
      {"MIT", "Pacific/Apia"},
      {"MST", "GMT-07:00"},
      {"NET", "Asia/Yerevan"},
      {"NST", "Pacific/Auckland"},
      {"PLT", "Asia/Karachi"},
      {"PNT", "America/Phoenix"},
      {"PRT", "America/Puerto_Rico"},
      {"PST", "America/Los_Angeles"},
      {"SST", "Pacific/Guadalcanal"},
      {"VST", "Asia/Ho_Chi_Minh"},
      // Common aliases whose files newer distributions ship separately, in tzdata-legacy.
      {"Asia/Calcutta", "Asia/Kolkata"},
      {"Asia/Saigon", "Asia/Ho_Chi_Minh"},
      {"Japan", "Asia/Tokyo"},
      {"PRC", "Asia/Shanghai"},
      {"US/Alaska", "America/Anchorage"},
      {"US/Aleutian", "America/Adak"},
      {"US/Arizona", "America/Phoenix"},
      {"US/Central", "America/Chicago"},
      {"US/East-Indiana", "America/Indiana/Indianapolis"},
      {"US/Eastern", "America/New_York"},
      {"US/Hawaii", "Pacific/Honolulu"},
      {"US/Indiana-Starke", "America/Indiana/Knox"},
      {"US/Michigan", "America/Detroit"},
      {"US/Mountain", "America/Denver"},
      {"US/Pacific", "America/Los_Angeles"},
      {"US/Samoa", "Pacific/Pago_Pago"},
  };
  for (const auto& [id, zone] : kAliases) {
    if (name == id) return zone;
  }
  return name;
}

// The name comes from a file, and Abseil opens whatever path it is given, a pipe included; by
// "localtime" rows would differ from host to host. Zones begin with a capital and have no point.
bool IsZoneName(std::string_view name) {
  constexpr size_t kLongest = 64;
  if (name.empty() || name.size() > kLongest || !absl::ascii_isupper(name[0])) return false;
  return std::ranges::all_of(name, [](char c) {
    return absl::ascii_isalnum(c) || c == '/' || c == '_' || c == '+' || c == '-';
  });
}

}  // namespace

struct WriterZone::Rules {
  absl::TimeZone zone;
  int64_t standard_offset = 0;  // today's, without daylight saving

  explicit Rules(absl::TimeZone from) : zone(from) {
    const auto offset_in = [&](int month) {
      return zone.At(absl::FromCivil(absl::CivilDay(2024, month, 1), zone)).offset;
    };
    // Not by the zone file's flag: that calls Ireland's winter its daylight saving, Java does not.
    standard_offset = std::min(offset_in(1), offset_in(7));
  }
};

absl::StatusOr<WriterZone> WriterZone::Load(const std::string& name) {
  if (IsUtc(name)) return Utc();
  const std::string id(LongName(name));
  if (const std::optional<int64_t> offset = FixedOffset(id)) return WriterZone(nullptr, *offset);
  absl::TimeZone zone;
  if (!IsZoneName(id) || !absl::LoadTimeZone(id, &zone)) {
    return MakeError(ErrorReason::kNotSupported,
                     "timestamps of the unknown time zone \"" + Printable(name) +
                         "\"; if the name is valid, install tzdata and tzdata-legacy",
                     {{"what", name}});
  }
  return WriterZone(std::make_shared<const Rules>(zone), 0);
}

int64_t WriterZone::OffsetAt(int64_t instant) const {
  if (rules_ == nullptr) return fixed_offset_;
  if (instant < kFirstTransition && !early_history_) return rules_->standard_offset;
  return rules_->zone.At(absl::FromUnixSeconds(instant)).offset;
}

int64_t WriterZone::base() const {
  // Twice, because the offset is asked for by instant: the first guess is off by the offset itself.
  const int64_t guess = kUtcBase - OffsetAt(kUtcBase);
  return kUtcBase - OffsetAt(guess);
}

int64_t WriterZone::ToWall(int64_t instant) const { return instant + OffsetAt(instant); }

int64_t WriterZone::ToInstant(int64_t wall) const {
  constexpr int64_t kDay = 86'400;
  const int64_t later = wall - OffsetAt(wall + kDay);
  return ToWall(later) == wall ? later : wall - OffsetAt(wall - kDay);
}

}  // namespace skep::orc
