#pragma once

#include "server/loop/call.h"
#include "server/rpc/services.h"

namespace skep::rpc {

// Adds TableService's CreateDatabase, DropDatabase and ListDatabases.
void AddDatabaseMethods(const Dependencies& dependencies, loop::Service& service);

}  // namespace skep::rpc
