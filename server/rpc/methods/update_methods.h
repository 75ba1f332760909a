#pragma once

#include "server/rpc/services.h"

namespace skep::rpc {

// UpdateTable and SetPartitions of the table service.
void AddUpdateMethods(const Dependencies& dependencies, loop::Service& service);

}  // namespace skep::rpc
