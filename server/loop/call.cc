#include "server/loop/call.h"

#include <absl/hash/hash.h>

namespace skep::loop {

int64_t ClientNumber(std::string_view name) {
  // Not negative, and with room for what owners of locks put above it.
  return name.empty() ? 0 : static_cast<int64_t>(absl::HashOf(name) >> 2 | 1);
}

void Call::ReplyWith(const google::protobuf::MessageLite& response,
                     const std::shared_ptr<const std::string>& shared) {
  const std::unique_ptr<google::protobuf::MessageLite> whole(response.New());
  whole->ParseFromString(response.SerializeAsString() + *shared);
  Reply(*whole);
}

}  // namespace skep::loop
