#pragma once

#include <string>

#include <absl/status/status.h>

#include "storage/table/record/file_problem.h"

namespace skep::table {

// The error of `accept-files` for a problem that cannot be accepted, or else for a file that
// contradicts its own checksums. It says why, and has the reason and remedy of the problem.
absl::Status RefuseAcceptance(const FileProblem& problem,
                              const std::string& dir,
                              const TableName& table,
                              const std::string& partition);

}  // namespace skep::table
