#pragma once

#include <cstdint>
#include <memory>

#include <thrift/protocol/TProtocol.h>

namespace skep::thrift {

// Thrift's strict binary protocol over a buffer, with limits on an incoming message: its bytes, its
// depth and the elements of its containers. A message is decoded only when all of it has arrived.
// One that exceeds a limit is answered with an exception, and its connection is closed.
std::shared_ptr<apache::thrift::protocol::TProtocolFactory> BoundedProtocolFactory(
    int32_t max_message_bytes);

}  // namespace skep::thrift
