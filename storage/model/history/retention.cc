#include "storage/model/history/retention.h"

#include <algorithm>

#include "storage/base/quantities.h"
#include "storage/base/text.h"

namespace skep {

Retention Retention::Of(const Properties& properties, std::chrono::milliseconds server_trash) {
  using std::chrono::milliseconds;
  constexpr milliseconds kForever = std::chrono::years(100);  // fits any clock's arithmetic
  const auto duration = [&](std::string_view name) {
    return ParseDuration(TrimBlanks(PropertyIgnoreCase(properties, name)));
  };
  Retention retention;
  if (const auto within = duration(kEraseWithinProperty))
    retention.erasure_step = std::min(*within / 4, kForever);
  const milliseconds most = retention.erasure_step.value_or(kForever);
  retention.history = std::min(duration(kHistoryRetentionProperty).value_or(server_trash), most);
  retention.trash = std::clamp(server_trash, retention.history, most);
  return retention;
}

}  // namespace skep
