#pragma once

#include <string_view>

namespace skep {

// Whether "unix:/path" or "HOST:PORT" can be reached only from this host.
bool IsLocalEndpoint(std::string_view endpoint);

}  // namespace skep
