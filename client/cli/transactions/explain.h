#pragma once

// What the `explain` commands share.

#include <cstdint>
#include <set>
#include <string>

#include "client/cli/context.h"
#include "client/cli/output/reply.h"

namespace skep::cli {

// The line that says how to go on without waiting for `txns`; empty if there are none.
std::string ByForce(const std::set<int64_t>& txns);

// As PrintReply, but makes each line of `text` safe for a terminal.
absl::Status PrintExplanation(Run& run, const Json& reply, const std::string& text);

}  // namespace skep::cli
