#pragma once

#include "server/rpc/services.h"

namespace skep::rpc {

// ListForeignWrites and AdoptForeignWrites of the table service.
void AddForeignWriteMethods(const Dependencies& dependencies, loop::Service& service);

}  // namespace skep::rpc
