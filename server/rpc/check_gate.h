#pragma once

#include "server/duties/checks/table_checker.h"
#include "server/loop/call.h"

namespace skep::rpc {

// Makes the calls of `method` wait until the tables that they use have been checked. A call that
// has waited for some seconds gets STORE_BUSY, and its handler has not run. Access control must
// wrap the result. `checker` must outlive the method.
void WaitForChecks(duties::TableChecker& checker, loop::Method& method);

}  // namespace skep::rpc
