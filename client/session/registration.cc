#include "client/session/registration.h"

#include <chrono>
#include <string>
#include <utility>

#include "client/session/session_impl.h"
#include "storage/base/status_macros.h"

namespace skep::client {
namespace {

absl::StatusOr<MonoTime> ScanDeadline(SessionImpl& session, const std::string& location) {
  const bool is_remote = location.find("://") != std::string::npos;
  if (!is_remote || session.options().call_deadline != SessionOptions().call_deadline)
    return session.CallDeadline();
  // A server that is down must not be awaited for so long.
  SKEP_RETURN_IF_ERROR(session.Call(v1::GetStatusRequest()).status());
  return session.clock().MonoNow() + std::chrono::minutes(30);
}

}  // namespace

absl::StatusOr<v1::RegisterTableResponse> CallRegister(Session& session,
                                                       v1::RegisterTableRequest request) {
  SKEP_ASSIGN_OR_RETURN(const MonoTime deadline, ScanDeadline(session.impl(), request.location()));
  return session.impl().caller().Call(std::move(request), deadline);
}

absl::StatusOr<v1::InspectTableResponse> CallInspect(Session& session,
                                                     v1::InspectTableRequest request) {
  SKEP_ASSIGN_OR_RETURN(const MonoTime deadline,
                        ScanDeadline(session.impl(), request.request().location()));
  return session.impl().caller().Call(std::move(request), deadline);
}

}  // namespace skep::client
