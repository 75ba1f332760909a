#pragma once

#include <string>

#include <absl/status/status.h>

#include "server/state/impl.h"

namespace skep::state {

// Whether the table or partition can be compacted as `command` asks.
absl::Status CheckCompactionRequest(const State::Impl& s,
                                    const TableRow& table,
                                    const std::string& partition,
                                    const EnqueueCompaction& command);

}  // namespace skep::state
