#pragma once

#include <set>
#include <string>
#include <vector>

#include "server/rpc/services.h"
#include "server/state/history/history.h"

namespace skep::rpc {

// The methods of the table service whose messages are in history.proto.
void AddHistoryMethods(const Dependencies& dependencies, loop::Service& service);

// As in GetVersionResponse.
std::vector<std::string> BreakingChangesSince(const PastState& past);
// Completes `files.record`, and returns the later outputs of GetVersionFilesResponse.
std::set<std::string> DecodePastFiles(const PastState& past, state::PastFiles& files);

}  // namespace skep::rpc
