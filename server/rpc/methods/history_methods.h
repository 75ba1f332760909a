#pragma once

#include "server/rpc/services.h"

namespace skep::rpc {

// The methods of the table service whose messages are in history.proto.
void AddHistoryMethods(const Dependencies& dependencies, loop::Service& service);

}  // namespace skep::rpc
