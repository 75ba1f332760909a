#pragma once

// For clients that put a table's files in place before the server knows the table.

#include <string>

#include <absl/status/statusor.h>

#include "skep/session.h"

namespace skep::client {

// Where CREATE TABLE would first try to put it.
absl::StatusOr<std::string> DefaultLocationOf(Session& session, const TableName& name);

// Has the server judge the name and the place. Errors: kAlreadyExists, kLocationNotAllowed.
absl::Status CheckPlace(Session& session, const TableName& name, const std::string& location);

}  // namespace skep::client
