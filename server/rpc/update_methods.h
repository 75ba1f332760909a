#pragma once

#include "server/loop/call.h"

namespace skep::rpc {

// UpdateTable and SetPartitions of the table service.
void AddUpdateMethods(loop::Service* service);

}  // namespace skep::rpc
