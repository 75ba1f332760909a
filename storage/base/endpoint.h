#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace skep {

// Whether "unix:/path" or "HOST:PORT" can be reached only from this host.
bool IsLocalEndpoint(std::string_view endpoint);

// The addresses of "a:7083,b:7083". A socket's path with a comma in it, or a target in gRPC's own
// syntax such as "ipv4:10.0.0.1:7083,10.0.0.2:7083", is one address.
std::vector<std::string> SplitEndpoints(const std::string& list);

struct HostAndPort {
  std::string host;  // an IPv6 address has no brackets
  int port = 0;
};
// `address` must be a valid "HOST:PORT".
HostAndPort SplitAddress(std::string_view address);
// `address` with the port that was bound.
std::string WithPort(std::string_view address, int port);

}  // namespace skep
