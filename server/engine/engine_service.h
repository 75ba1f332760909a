#pragma once

#include "server/rpc/services.h"

namespace skep::rpc {

// Its calls occupy a thread for long, so commits must not depend on either executor. Both must stop
// before the loop does.
loop::Service MakeEngineService(const Dependencies& dependencies,
                                Executor& scans,
                                Executor& writes);

}  // namespace skep::rpc
