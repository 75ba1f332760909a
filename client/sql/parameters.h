#pragma once

#include <vector>

#include <absl/status/statusor.h>

#include "client/sql/syntax/ast.h"
#include "skep/session.h"

namespace skep::sql {

// Makes each parameter a literal of its Hive type. Errors: kInvalidRequest naming the parameter.
absl::StatusOr<std::vector<Expression>> ParameterLiterals(const client::SqlParameters& parameters);

}  // namespace skep::sql
