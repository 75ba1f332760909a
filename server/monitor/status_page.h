#pragma once

#include <string>

#include "server/monitor/overview.h"

namespace skep::monitor {

// A complete HTML document without scripts.
std::string StatusPage(const Overview& overview);

}  // namespace skep::monitor
