#pragma once

#include <string_view>

#include <absl/status/status.h>
#include <absl/status/statusor.h>

#include "storage/model/errors.h"
#include "storage/model/names.h"

namespace skep::cli {

// The same error as a fault of the command line: the tool then ends with exit code 2.
absl::Status AsUsage(const absl::Status& status);
template <class T>
absl::StatusOr<T> AsUsage(absl::StatusOr<T> result) {
  if (!result.ok()) return AsUsage(result.status());
  return result;
}
absl::Status UsageError(std::string_view message, ErrorMetadata metadata = {});
bool IsUsage(const absl::Status& status);

// DB.TABLE given as an argument. Errors: kInvalidRequest, a fault of the command line.
absl::StatusOr<TableName> ParseTableArgument(std::string_view text);

}  // namespace skep::cli
