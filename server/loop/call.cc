#include "server/loop/call.h"

#include "server/state/requests.h"

namespace skep::loop {

int64_t ClientNumber(std::string_view name) {
  // The same after a restart, not negative, and with room for what owners of locks put above it.
  return name.empty()
             ? 0
             : (state::Fingerprint().Add(name).value() & (INT64_MAX >> 1)) | int64_t{1} << 61;
}

void Call::ReplyWith(const google::protobuf::MessageLite& response,
                     const std::shared_ptr<const std::string>& shared) {
  const std::unique_ptr<google::protobuf::MessageLite> whole(response.New());
  whole->ParseFromString(response.SerializeAsString() + *shared);
  Reply(*whole);
}

}  // namespace skep::loop
