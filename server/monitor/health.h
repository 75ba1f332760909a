#pragma once

// The one list of health checks. `skepctl doctor`, the status page, the metrics and through them
// the alerts all show its findings.

#include <string>
#include <string_view>
#include <vector>

#include "server/monitor/overview.h"

namespace skep::monitor {

struct Finding {
  std::string problem;
  std::string remedy;
  std::string table = {};  // DB.TABLE, if it is about one
  std::string_view check = {};
  std::string_view area = {};  // which several checks may share
};

std::vector<std::string_view> HealthCheckNames();

// The gravest come first. Each check has at most Overview::kMaxRows.
std::vector<Finding> CheckHealth(const Overview& overview);

}  // namespace skep::monitor
