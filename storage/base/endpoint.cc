#include "storage/base/endpoint.h"

#include <string>

#include <arpa/inet.h>

namespace skep {

bool IsLocalEndpoint(std::string_view endpoint) {
  if (endpoint.starts_with("unix:")) return true;
  const std::string host(endpoint.substr(0, endpoint.rfind(':')));
  in_addr address{};
  if (::inet_pton(AF_INET, host.c_str(), &address) == 1)
    return ntohl(address.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
  return host == "localhost" || host == "[::1]";
}

}  // namespace skep
