#pragma once

#include "server/rpc/services.h"

#include "proto/skep/v1/admin_service.pb.h"

namespace skep::rpc {

// Sets `failover`, unless the store is local.
void AddFailoverStatus(const Dependencies& dependencies, v1::GetStatusResponse* response);

// FindActive and HandOver.
void AddFailoverMethods(const Dependencies& dependencies, loop::Service& admin);

}  // namespace skep::rpc
