#pragma once

#include <string>
#include <string_view>

namespace skep {

// Whether "unix:/path" or "HOST:PORT" can be reached only from this host.
bool IsLocalEndpoint(std::string_view endpoint);

struct HostAndPort {
  std::string host;  // an IPv6 address has no brackets
  int port = 0;
};
// `address` must be a valid "HOST:PORT".
HostAndPort SplitAddress(std::string_view address);
// `address` with the port that was bound.
std::string WithPort(std::string_view address, int port);

}  // namespace skep
