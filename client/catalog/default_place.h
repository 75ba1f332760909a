#pragma once

// For clients that put a table's files in place before the server knows the table.

#include <functional>
#include <string>

#include <absl/status/statusor.h>

#include "skep/session.h"

namespace skep::client {

// Where CREATE TABLE would first try to put it.
absl::StatusOr<std::string> DefaultLocationOf(Session& session, const TableName& name);

// Has the server judge the name and the place. Errors: kAlreadyExists, kLocationNotAllowed.
absl::Status CheckPlace(Session& session, const TableName& name, const std::string& location);

// Like CREATE TABLE, passes over the directories that dropped or renamed tables still hold, and
// also over those that the caller cannot use. The server judges them for a table named `judged_as`.
absl::StatusOr<std::string> FindDefaultPlace(
    Session& session,
    const TableName& name,
    const TableName& judged_as,
    const std::function<absl::StatusOr<bool>(const std::string&)>& is_usable = nullptr);

}  // namespace skep::client
