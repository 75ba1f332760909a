#pragma once

// A statement whose files an engine encodes. Between the two calls its only state is a hidden
// directory in the table, so it survives a takeover.

#include <absl/status/statusor.h>

#include "server/engine/engine_call.h"

#include "proto/skep/v1/engine_service.pb.h"

namespace skep::rpc {

absl::StatusOr<v1::BeginWriteResponse> BeginWrite(const EngineCall& call,
                                                  const v1::BeginWriteRequest& request);
absl::StatusOr<v1::FinishWriteResponse> FinishWrite(const EngineCall& call,
                                                    const v1::FinishWriteRequest& request);

}  // namespace skep::rpc
