#pragma once

#include <grpcpp/support/channel_arguments.h>

namespace skep::wire {

// Makes a channel notice a vanished server while a call or stream is silent.
inline void EnableKeepalive(grpc::ChannelArguments& arguments) {
  // The server allows one ping per 10 seconds.
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, 30'000);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 20'000);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
}

}  // namespace skep::wire
