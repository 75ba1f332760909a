#include "client/hive/connection_options.h"

#include <unistd.h>

#include <cerrno>
#include <optional>
#include <string_view>
#include <system_error>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::hive {
namespace {

std::optional<Address> ParseUri(std::string_view uri) {
  constexpr std::string_view kScheme = "thrift://";
  if (!uri.starts_with(kScheme)) return std::nullopt;
  std::string_view host = uri.substr(kScheme.size());
  if (host.ends_with('/')) host.remove_suffix(1);
  std::optional<Address> address = ParseHostAndPort(host, 9083);
  if (address) address->uri = uri;
  return address;
}

absl::Status CheckReadable(std::string_view flag, const std::string& path) {
  if (path.empty() || ::access(path.c_str(), R_OK) == 0) return absl::OkStatus();
  const std::string reason = std::generic_category().message(errno);
  return MakeError(ErrorReason::kInvalidRequest,
                   fmt::format("{}: cannot read {}: {}", flag, Printable(path), reason),
                   {{"path", path}});
}

}  // namespace

std::optional<Address> ParseHostAndPort(std::string_view text, int default_port) {
  std::string_view host = text;
  int64_t port = default_port;
  if (const size_t colon = host.rfind(':'); colon != host.npos && !host.ends_with(']')) {
    port = ParseInt64(host.substr(colon + 1)).value_or(0);
    host = host.substr(0, colon);
  }
  const bool ipv6 = host.starts_with('[') && host.ends_with(']');
  if (ipv6) host = host.substr(1, host.size() - 2);
  const bool valid = !host.empty() && host.find_first_of(ipv6 ? "/@ " : "/@ :[]") == host.npos;
  if (!valid || port < 1 || port > 65535) return std::nullopt;
  return Address{std::string(host), static_cast<int>(port), std::string(text)};
}

absl::StatusOr<std::vector<Address>> CheckOptions(const ConnectionOptions& options) {
  std::vector<Address> addresses;
  if (options.uris.find('@') != std::string::npos) {
    return MakeError(ErrorReason::kInvalidRequest,
                     "--metastore takes no user or password; write thrift://HOST:PORT",
                     {{"field", "metastore"}});
  }
  for (const std::string_view uri : SplitText(options.uris, ',')) {
    const std::optional<Address> address = ParseUri(TrimBlanks(uri));
    if (!address) {
      return MakeError(
          ErrorReason::kInvalidRequest,
          fmt::format("--metastore: '{}' is not of the form thrift://HOST:PORT", Printable(uri)),
          {{"field", "metastore"}});
    }
    addresses.push_back(*address);
  }
  SKEP_RETURN_IF_ERROR(CheckReadable("--metastore-ca", options.ca_file));
  SKEP_RETURN_IF_ERROR(CheckReadable("--keytab", options.keytab));
  return addresses;
}

}  // namespace skep::hive
