#pragma once

#include <functional>
#include <string_view>

#include <absl/status/status.h>

#include "client/hive/metastore_client.h"

namespace skep::metastore {

// Returns an error when the process is stopping.
using StopCheck = std::function<absl::Status()>;

// Visits each table that has a write id, with its current list. The metastore has no call that
// lists recent writes. An UNAVAILABLE error ends the walk; any other is logged as `event`.
absl::Status ForEachWrittenTable(hive::MetastoreClient& client,
                                 const StopCheck& check_stop,
                                 std::string_view event,
                                 const std::function<absl::Status(const WriteIdSnapshot&)>& visit);

}  // namespace skep::metastore
