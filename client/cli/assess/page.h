#pragma once

#include <string>

#include "client/cli/output/reply.h"

namespace skep::cli {

// An assessment's report as an HTML document that loads nothing else. Only sorting needs its
// script.
std::string PageOf(const Json& report);

}  // namespace skep::cli
