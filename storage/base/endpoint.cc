#include "storage/base/endpoint.h"

#include <string>

#include <arpa/inet.h>

#include "storage/base/text.h"

namespace skep {

bool IsLocalEndpoint(std::string_view endpoint) {
  if (endpoint.starts_with("unix:")) return true;
  const std::string host(endpoint.substr(0, endpoint.rfind(':')));
  in_addr address{};
  if (::inet_pton(AF_INET, host.c_str(), &address) == 1)
    return ntohl(address.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
  return host == "localhost" || host == "[::1]";
}

std::vector<std::string> SplitEndpoints(const std::string& list) {
  if (list.starts_with("ipv4:") || list.starts_with("ipv6:")) return {list};
  std::vector<std::string> endpoints;
  for (const std::string_view part : SplitText(list, ',')) {
    if (!endpoints.empty() && endpoints.back().starts_with("unix:") &&
        part.find(':') == std::string_view::npos) {
      endpoints.back().append(",").append(part);
    } else {
      endpoints.emplace_back(TrimBlanks(part));
    }
  }
  return endpoints.size() > 1 ? endpoints : std::vector{list};
}

HostAndPort SplitAddress(std::string_view address) {
  const size_t colon = address.rfind(':');
  const std::string_view host = address.substr(0, colon);
  return {std::string(host.starts_with('[') ? host.substr(1, host.size() - 2) : host),
          static_cast<int>(ParseInt64(address.substr(colon + 1)).value_or(0))};
}

std::string WithPort(std::string_view address, int port) {
  return std::string(address.substr(0, address.rfind(':') + 1)) + std::to_string(port);
}

}  // namespace skep
