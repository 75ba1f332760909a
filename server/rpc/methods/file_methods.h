#pragma once

#include "server/loop/call.h"
#include "server/rpc/services.h"

namespace skep::rpc {

// Adds TableService's GetFiles, CheckFiles and AcceptFiles. `dependencies` must outlive them.
void AddFileMethods(const Dependencies& dependencies, loop::Service& service);

}  // namespace skep::rpc
