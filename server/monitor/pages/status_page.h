#pragma once

#include <string>

#include "server/monitor/last_hour.h"
#include "server/monitor/overview.h"

namespace skep::monitor {

// A complete HTML document without scripts.
std::string StatusPage(const Overview& overview, const Inventory& inventory, const LastHour& hour);
std::string StandbyPage(const meta::FailoverStatus& failover);

}  // namespace skep::monitor
