#pragma once

// Moves a store that no daemon serves between its local files and PostgreSQL. At no moment can both
// be served, and an interrupted move can be repeated. Each returns a report for the operator.

#include <string>

#include <absl/status/statusor.h>

#include "storage/meta/postgres/options.h"

namespace skep::meta::postgres {

absl::StatusOr<std::string> MoveToPostgres(const Options& options);
// `host` names this host in the mark that stays in PostgreSQL.
absl::StatusOr<std::string> MoveToSqlite(const Options& options, const std::string& host);

}  // namespace skep::meta::postgres
