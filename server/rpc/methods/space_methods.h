#pragma once

#include "server/rpc/services.h"

namespace skep::rpc {

// GetSizes and TrimTrash of AdminService.
void AddSpaceMethods(const Dependencies& dependencies, loop::Service& service);

}  // namespace skep::rpc
