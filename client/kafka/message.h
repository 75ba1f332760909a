#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "storage/model/errors.h"

namespace skep::kafka {

using Payload = std::optional<std::string_view>;

struct MessageId {
  int32_t partition = 0;
  int64_t offset = 0;

  friend auto operator<=>(const MessageId&, const MessageId&) = default;
};

struct Message {
  MessageId id;
  std::optional<int64_t> time;  // milliseconds since 1970
  Payload key;
  Payload value;  // unset in a tombstone
};

// Whether the error is about a message's contents, so that other messages may fare better.
inline bool IsBadData(const absl::Status& status) {
  const ErrorReason reason = ReasonOf(status);
  return reason == ErrorReason::kInvalidRequest || reason == ErrorReason::kValueOutOfRange;
}

// From a decoder that was given messages which it cannot decode together. Never for just one.
inline absl::Status MixedMessages() {
  return MakeError(ErrorReason::kInvalidRequest, "the messages differ in their form");
}

// An error of the setup, which no choice of messages avoids.
inline absl::Status SetupError(const std::string& message) {
  return absl::InvalidArgumentError(message);
}

}  // namespace skep::kafka
