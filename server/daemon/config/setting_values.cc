#include "server/daemon/config/setting_values.h"

namespace skep::daemon {
std::string WithoutPassword(std::string url) {
  constexpr std::string_view kKey = "password=";
  for (size_t at = url.find(kKey); at != std::string::npos; at = url.find(kKey, at)) {
    at += kKey.size();
    url.replace(at, url.find('&', at) - at, "***");
  }
  const size_t user = url.find("//");
  const size_t colon = url.find(':', user == std::string::npos ? 0 : user);
  const size_t host = url.rfind('@');
  if (host != std::string::npos && colon < host) url.replace(colon + 1, host - colon - 1, "***");
  return url;
}

}  // namespace skep::daemon
