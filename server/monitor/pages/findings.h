#pragma once

// Findings as HTML, grouped by cause. They must be in the order of CheckHealth.

#include <string>
#include <vector>

#include "server/monitor/health.h"

namespace skep::monitor {

// Whether the server is healthy, how many causes of each severity there are, and whether locks
// wait.
std::string Verdict(const std::vector<Finding>& findings, bool locks_wait);
// Each advice and each command once, below its problems. All but `shown` of each kind are folded.
std::string ProblemsByCommand(const std::vector<Finding>& findings, size_t shown);
// A box for each cause, which has each advice and each command once. Empty without findings.
std::string FindingsSection(const std::vector<Finding>& findings);

}  // namespace skep::monitor
