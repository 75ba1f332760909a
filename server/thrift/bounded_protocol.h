#pragma once

#include <cstdint>
#include <memory>

#include <thrift/protocol/TProtocol.h>

namespace skep::thrift {

// Thrift's strict binary protocol over a buffer, with limits on an incoming message: its bytes, its
// depth and the elements of all its containers together. Exceeding one closes the connection.
std::shared_ptr<apache::thrift::protocol::TProtocolFactory> BoundedProtocolFactory(
    int32_t max_message_bytes);

}  // namespace skep::thrift
