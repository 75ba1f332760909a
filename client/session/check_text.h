#pragma once

#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::client {

// A protobuf string field cannot carry other bytes.
inline absl::Status CheckText(std::string_view field, const std::string& text) {
  if (IsValidUtf8(text)) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidRequest,
                   std::string(field) + " is not valid UTF-8: " + Printable(text),
                   {{"field", std::string(field)}});
}

}  // namespace skep::client
