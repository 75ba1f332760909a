#include "storage/compact/calendar_choice.h"

#include <set>

namespace skep::compact {

orc::Calendar ChooseCalendar(const std::map<int32_t, table::BucketSources>& sources,
                             const orc::TimeDefaults& defaults) {
  std::set<orc::Calendar> all, mattering;
  for (const auto& [bucket, files] : sources) {
    for (const table::SourceFile& file : files.inserts) {
      if (file.tail == nullptr || file.tail->rows == 0) continue;
      const orc::Calendar calendar = file.tail->CalendarUnder(defaults);
      all.insert(calendar);
      if (file.tail->CalendarMatters(file.tail->file_statistics)) mattering.insert(calendar);
    }
  }
  const std::set<orc::Calendar>& deciding = mattering.empty() ? all : mattering;
  return deciding.size() == 1 ? *deciding.begin() : orc::Calendar::kProleptic;
}

}  // namespace skep::compact
