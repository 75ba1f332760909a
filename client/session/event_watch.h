#pragma once

#include <functional>
#include <string>

#include <absl/status/status.h>

#include "storage/model/credentials.h"

#include "proto/skep/v1/event_service.pb.h"

namespace skep::client {

// Returns false to end the watch.
using EventHandler = std::function<bool(const v1::WatchEventsResponse&)>;

// Watches the events of the server at `endpoint` on a connection of its own. Blocks; thread-safe. A
// stream that breaks is not begun again: the caller has its revision. Errors: the server's
// refusals; UNAVAILABLE.
absl::Status WatchEvents(const std::string& endpoint,
                         const Credentials& credentials,
                         const v1::WatchEventsRequest& request,
                         const EventHandler& handle);

}  // namespace skep::client
