#pragma once

// Findings as HTML, grouped by cause. They must be in the order of CheckHealth.

#include <string>
#include <vector>

#include "server/monitor/health.h"

namespace skep::monitor {

// Whether the server is healthy, and how many causes of each severity there are.
std::string Verdict(const std::vector<Finding>& findings);
// A box for each cause, which has each advice and each command once. Empty without findings.
std::string FindingsSection(const std::vector<Finding>& findings);

}  // namespace skep::monitor
