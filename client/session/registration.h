#pragma once

// The server looks at each file of a table that it registers. On remote storage that can take
// minutes, so these calls wait for half an hour, unless the session has a deadline of its own.

#include <absl/status/statusor.h>

#include "skep/session.h"

#include "proto/skep/v1/table_service.pb.h"

namespace skep::client {

absl::StatusOr<v1::RegisterTableResponse> CallRegister(Session& session,
                                                       v1::RegisterTableRequest request);
absl::StatusOr<v1::InspectTableResponse> CallInspect(Session& session,
                                                     v1::InspectTableRequest request);

}  // namespace skep::client
