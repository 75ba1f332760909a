#pragma once

#include <string>

#include "server/monitor/inventory.h"
#include "server/monitor/overview.h"

namespace skep::monitor {

// In Prometheus's text format. docs/monitoring.md lists the metrics.
std::string MetricsText(const Overview& overview, const Inventory& inventory);
std::string StandbyMetricsText(const std::string& version, const meta::FailoverStatus& failover);

}  // namespace skep::monitor
