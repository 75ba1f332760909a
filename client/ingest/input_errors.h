#pragma once

#include <string>

#include <absl/status/status.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::ingest {

inline absl::Status InputError(const std::string& place, const std::string& problem) {
  return MakeError(ErrorReason::kInvalidRequest, place + ": " + problem, {{"field", "input"}});
}

// A damaged input is not a damaged table, and must not get the advice to restore a backup.
inline absl::Status AsInputStatus(const absl::Status& status, const std::string& advice = "") {
  if (ReasonOf(status) != ErrorReason::kCorruptFile) return status;
  return MakeError(ErrorReason::kInvalidRequest, MessageOf(status) + advice, MetadataOf(status));
}

}  // namespace skep::ingest
