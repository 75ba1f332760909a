#pragma once

#include <absl/status/statusor.h>

#include "proto/wire/tls.h"
#include "server/access/policy.h"
#include "server/daemon/config/settings.h"

namespace skep::daemon {

wire::TlsFiles TlsFilesOf(const Settings& settings);

// Checks the TLS files and reads the token file.
absl::StatusOr<access::Policy> LoadSecurity(const Settings& settings);

}  // namespace skep::daemon
