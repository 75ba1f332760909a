#pragma once

#include <chrono>
#include <optional>
#include <string_view>

#include "storage/model/table.h"

namespace skep {

inline constexpr std::string_view kHistoryRetentionProperty = "skep.history.retention";
inline constexpr std::string_view kEraseWithinProperty = "skep.erase.within";

// How long a table keeps what is no longer current.
struct Retention {
  std::chrono::milliseconds history{0};
  std::chrono::milliseconds trash{0};  // at least `history`, whose files it holds
  // With skep.erase.within, a quarter of that: for the wait until a compaction, and for the trash.
  // The other half is left for the compaction itself and for readers.
  std::optional<std::chrono::milliseconds> erasure_step = {};

  // `server_trash` is the setting cleaner.trash_retention.
  static Retention Of(const Properties& properties, std::chrono::milliseconds server_trash);
};

}  // namespace skep
