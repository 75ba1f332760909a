#include "storage/compact/calendar_choice.h"

#include <map>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace skep::compact {
namespace {

using orc::Calendar;

// A file with one column of the kind, whose lowest value is `min` days (dates) or milliseconds
// (timestamps).
table::SourceFile FileOf(Calendar calendar,
                         TypeKind kind,
                         std::optional<int64_t> min,
                         uint32_t stride = 10000) {
  auto tail = std::make_shared<orc::Tail>();
  tail->rows = 5;
  tail->row_index_stride = stride;
  tail->calendar = calendar;
  tail->types.resize(2);
  tail->types[0].type.kind = TypeKind::kStruct;
  tail->types[1].type.kind = kind;
  tail->file_statistics.resize(2);
  orc::ColumnStatistics& statistics = tail->file_statistics[1];
  statistics.values = 5;
  if (kind == TypeKind::kDate && min) statistics.date_min = static_cast<int32_t>(*min);
  if (kind != TypeKind::kDate && min) statistics.timestamp_min_utc_ms = *min;
  table::SourceFile file;
  file.tail = std::move(tail);
  return file;
}

std::map<int32_t, table::BucketSources> SourcesByBucket(std::vector<table::SourceFile> files) {
  std::map<int32_t, table::BucketSources> sources;
  int32_t bucket = 0;
  for (table::SourceFile& file : files) sources[bucket++].inserts.push_back(std::move(file));
  return sources;
}

constexpr int64_t kToday = 20000;     // days
constexpr int64_t kOldDay = -200000;  // 1422
constexpr int64_t kOldInstant = -200000LL * 86400000;
constexpr auto kHybrid = Calendar::kJulianGregorian;
constexpr auto kProleptic = Calendar::kProleptic;

table::SourceFile Days(Calendar calendar, std::optional<int64_t> min) {
  return FileOf(calendar, TypeKind::kDate, min);
}

TEST(ChooseCalendar, KeepsStoredNumbersWhereOneCalendarCan) {
  struct Case {
    const char* name;
    std::vector<table::SourceFile> files;
    Calendar chosen;
    orc::TimeDefaults defaults = {};
  };
  const table::SourceFile recent = Days(kProleptic, kToday);
  const Case kCases[] = {
      {"no rows", {}, kProleptic},
      {"all hybrid", {Days(kHybrid, kOldDay), Days(kHybrid, kToday)}, kHybrid},
      {"all proleptic", {Days(kProleptic, kOldDay), recent}, kProleptic},
      {"no days at all", {FileOf(kHybrid, TypeKind::kInt, 0)}, kHybrid},
      {"no days, two calendars", {FileOf(kHybrid, TypeKind::kString, 0), recent}, kProleptic},
      {"no old days", {Days(kHybrid, kToday), recent}, kProleptic},
      {"old days decide", {Days(kHybrid, kOldDay), recent}, kHybrid},
      {"old timestamps", {FileOf(kHybrid, TypeKind::kTimestamp, kOldInstant), recent}, kHybrid},
      {"old instants",
       {FileOf(kHybrid, TypeKind::kTimestampLocalTz, kOldInstant), recent},
       kHybrid},
      {"an unknown minimum may be old", {Days(kHybrid, std::nullopt), recent}, kHybrid},
      {"an untrusted one too",
       {FileOf(kHybrid, TypeKind::kDate, kToday, /*stride=*/0), recent},
       kHybrid},
      {"old days of both", {Days(kHybrid, kOldDay), Days(kProleptic, kOldDay)}, kProleptic},
      {"an old writer that states none", {Days(Calendar::kUnknown, kOldDay)}, kHybrid},
      {"the table knows better", {Days(Calendar::kUnknown, kOldDay)}, kProleptic, {kProleptic}},
      {"but not than a footer", {Days(kHybrid, kOldDay)}, kHybrid, {kProleptic}},
  };
  for (const Case& c : kCases) {
    EXPECT_EQ(ChooseCalendar(SourcesByBucket(c.files), c.defaults), c.chosen) << c.name;
  }
}

}  // namespace
}  // namespace skep::compact
