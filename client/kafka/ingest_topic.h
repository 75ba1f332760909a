#pragma once

#include <absl/status/statusor.h>

#include "client/kafka/options.h"
#include "skep/session.h"

namespace skep::kafka {

// Writes each message of a topic to a table exactly once, until `on_progress` or `until_end` stop
// it. Once it has started it outlasts outages of the server, the brokers and the registry, except
// with `until_end`. The messages before a bad one are committed.
absl::StatusOr<TopicProgress> IngestTopic(client::Session& session, const TopicOptions& options);

}  // namespace skep::kafka
