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
  (void)whole->ParseFromString(response.SerializeAsString() + *shared);
  Reply(*whole);
}

const Peer& Call::peer() {
  static const Peer* const unknown = new Peer();
  return *unknown;
}

void Call::NotifyObservers(const absl::Status& outcome) {
  if (observers_.empty()) return;
  for (Observer& observer : observers_) observer(outcome);
  observers_.clear();
}

}  // namespace skep::loop
