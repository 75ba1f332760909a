#pragma once

#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "server/state/impl.h"

namespace skep::state {

absl::Status CompactionMayNot(CompactionId id, std::string_view operation, std::string_view why);

// Whether the table or partition can be compacted as `command` asks.
absl::Status CheckCompactionRequest(const State::Impl& s,
                                    const TableRow& table,
                                    const std::string& partition,
                                    const EnqueueCompaction& command);

}  // namespace skep::state
