#pragma once

// Errors that the implementations of DataFormat share.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include <absl/status/status.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::format {

inline absl::Status DamagedFile(const std::string& path, const std::string& problem) {
  return MakeError(ErrorReason::kCorruptFile, Printable(path + ": " + problem), {{"path", path}});
}

inline absl::Status UnsupportedFile(const std::string& path, const std::string& problem) {
  return MakeError(ErrorReason::kNotSupported,
                   Printable(path + ": " + problem),
                   {{"path", path}, {"what", "file format"}});
}

// `row` counts from 0 within the batch that was being appended.
inline absl::Status UnstorableValue(const std::string& column,
                                    int64_t row,
                                    const std::string& problem) {
  return MakeError(ErrorReason::kValueOutOfRange,
                   "column `" + column + "`: " + problem,
                   {{"column", column}, {"row", std::to_string(row)}});
}

// Replaces the row in the metadata of a value's error by `renumber(row)`.
template <class Renumber>
absl::Status RenumberRow(const absl::Status& status, const Renumber& renumber) {
  if (status.ok()) return status;
  ErrorMetadata metadata = MetadataOf(status);
  const std::optional<int64_t> row = ParseInt64(metadata["row"]);
  if (!row) return status;
  metadata["row"] = std::to_string(renumber(*row));
  return MakeError(ReasonOf(status), MessageOf(status), std::move(metadata));
}

inline absl::Status CheckMergedCount(const std::string& path, int64_t expected, int64_t actual) {
  if (expected == actual) return absl::OkStatus();
  return MakeError(ErrorReason::kInternal,
                   Printable(path) + " has a size of " + std::to_string(actual) +
                       " after merging, but its inputs add up to " + std::to_string(expected),
                   {{"path", path}});
}

}  // namespace skep::format
