#pragma once

#include "server/loop/call.h"

namespace skep::rpc {

// Adds TableService's CreateDatabase, DropDatabase and ListDatabases.
void AddDatabaseMethods(loop::Service* service);

}  // namespace skep::rpc
