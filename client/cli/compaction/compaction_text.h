#pragma once

// Text for the CompactionBytes message of a reply. Each result is empty while `total` is 0.

#include <string>

#include "client/cli/output/reply.h"

namespace skep::cli {

// "42%"
std::string PercentDone(const Json& bytes);

// ", 1.5 MB copied, 20 KB rewritten"
std::string BytesClause(const Json& bytes);

}  // namespace skep::cli
