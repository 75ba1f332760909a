#pragma once

// The refusals that listing, collecting and reading of sources share.

#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "storage/model/names.h"

namespace skep::table {

absl::Status MalformedError(const std::string& path, std::string_view what);
// NOT_FOUND of something that was listed is kNotEnoughHistory (D-14); everything else stays as it
// is.
absl::Status GoneIfNotFound(const absl::Status& status, const std::string& path);
// NOT_FOUND of a directory that the server knows of, a table's or a declared partition's, is
// kMalformedDirectory: nothing of Skep removes one. Everything else stays as it is.
absl::Status MissingIfNotFound(const absl::Status& status, const std::string& dir);
absl::Status CorruptError(const std::string& path, std::string_view what);

// Whether a reader's error blames what is in a directory.
bool IsDamage(const absl::Status& status);
// Gives such an error its remedy. Only for a table whose files the daemon keeps.
absl::Status WithRepair(const absl::Status& status,
                        const TableName& table,
                        const std::string& partition);

}  // namespace skep::table
