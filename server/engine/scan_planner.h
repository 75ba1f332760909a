#pragma once

#include <absl/status/statusor.h>

#include "server/engine/engine_call.h"

#include "proto/skep/v1/engine_service.pb.h"

namespace skep::rpc {

// Chooses the files with the code of Skep's own readers.
absl::StatusOr<v1::PlanScanResponse> PlanScan(const EngineCall& call,
                                              const v1::PlanScanRequest& request);

}  // namespace skep::rpc
