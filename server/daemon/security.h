#pragma once

#include <optional>

#include <absl/status/statusor.h>

#include "proto/wire/tls.h"
#include "server/access/policy.h"
#include "server/daemon/config/settings.h"

namespace skep::daemon {

wire::TlsFiles TlsFilesOf(const Settings& settings);

// Checks the TLS files and reads the token file. Returns nullopt if authentication is off.
absl::StatusOr<std::optional<access::Policy>> LoadSecurity(const Settings& settings);

// Logs a warning for each endpoint that other hosts can use without TLS or authentication.
void WarnOfOpenEndpoints(const Settings& settings);

}  // namespace skep::daemon
