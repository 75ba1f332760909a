#pragma once

#include "server/rpc/services.h"

namespace skep::rpc {

// PlanMove and MoveTable of the admin service.
void AddMoveMethods(const Dependencies& dependencies, loop::Service& service);

}  // namespace skep::rpc
