#pragma once

// How clients and remote workers connect to a server.

#include <memory>
#include <string>

#include <absl/status/statusor.h>
#include <grpcpp/channel.h>
#include <grpcpp/support/channel_arguments.h>

#include "storage/model/credentials.h"

namespace skep::wire {

// Completes `given` from the environment, drops what the endpoint does not use, and checks the
// files. Errors: kInvalidRequest, also for a token that would leave this host unencrypted.
absl::StatusOr<Credentials> ResolveCredentials(const std::string& endpoint, Credentials given);

// `credentials` must be resolved. Adds keepalive to `arguments` and lifts the limit on replies.
std::shared_ptr<grpc::Channel> OpenChannel(const std::string& endpoint,
                                           const Credentials& credentials,
                                           grpc::ChannelArguments arguments);

}  // namespace skep::wire
