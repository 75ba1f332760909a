#pragma once

#include <string>
#include <vector>

#include "server/monitor/inventory.h"
#include "server/monitor/last_hour.h"
#include "server/monitor/overview.h"

namespace skep::monitor {

// A complete HTML document without scripts.
std::string StatusPage(const Overview& overview,
                       const Inventory& inventory,
                       const LastHour& hour,
                       const std::vector<CompactionRow>& finished = {});
std::string StandbyPage(const meta::FailoverStatus& failover, Timestamp now);

}  // namespace skep::monitor
