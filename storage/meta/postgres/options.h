#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "storage/meta/log/log_store.h"

namespace skep::meta::postgres {

struct Options {
  std::string url;
  std::chrono::milliseconds lease{5'000};
  // How other daemons list this one. The name must be unique among them.
  std::string name;
  std::string endpoints;
  std::string warehouse_roots;
  std::string version;
  // The local store that this one replaces: its path names the position file and the backups.
  LogStoreOptions local;
  std::string backup_directory;
  int64_t checkpoint_log_bytes = int64_t{16} << 20;
};

// For statements that no client waits for.
inline constexpr std::chrono::seconds kBackgroundTimeout{30};

}  // namespace skep::meta::postgres
