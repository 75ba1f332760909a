// The rules that involve several settings.

#include <algorithm>
#include <set>

#include "server/access/trust.h"
#include "server/daemon/config/setting_table.h"
#include "server/state/compaction/pools.h"
#include "storage/base/endpoint.h"
#include "storage/fs/file_system.h"
#include "storage/fs/location.h"

namespace skep::daemon {
namespace {

// A setting that would silently not protect anything is an error.
void CheckSecurity(const Settings& settings, std::vector<BrokenRule>* broken) {
  const Settings::Tls& tls = settings.tls;
  if (tls.key_file.empty() && !tls.cert_file.empty())
    broken->push_back({"tls.cert_file", "set together with tls.key_file"});
  if (tls.cert_file.empty() && !tls.key_file.empty())
    broken->push_back({"tls.key_file", "set together with tls.cert_file"});
  if (tls.cert_file.empty() && !tls.client_ca_file.empty())
    broken->push_back({"tls.client_ca_file", "set together with tls.cert_file and tls.key_file"});
  if (settings.auth.enabled && !settings.thrift.listen.empty() && tls.client_ca_file.empty() &&
      settings.thrift.keytab.empty()) {
    broken->push_back({"thrift.listen",
                       "empty, or used with tls.client_ca_file or thrift.keytab, when auth.enabled "
                       "is set: Thrift clients authenticate with certificates or Kerberos"});
  }
  if (!settings.delegation.proxies.empty() && settings.thrift.keytab.empty())
    broken->push_back({"delegation.proxies", "set together with thrift.keytab"});
  if (settings.auth.enabled && !settings.auth.trusted.empty())
    broken->push_back({"auth.trusted", "empty when auth.enabled is set; grant roles instead"});
  if (!settings.auth.enabled && settings.auth != Settings::Auth{.trusted = settings.auth.trusted})
    broken->push_back({"auth.enabled", "true when tokens or roles are configured"});
  if (settings.auth.enabled && tls.cert_file.empty() &&
      !std::ranges::all_of(settings.server.listen, IsLocalEndpoint)) {
    broken->push_back({"server.listen",
                       "only Unix sockets and loopback addresses when auth.enabled is set without "
                       "tls.cert_file, so that tokens are not sent unencrypted"});
  }
}

bool HasNetwork(const std::vector<std::string>& trusted) {
  return std::ranges::any_of(
      trusted, [](const std::string& entry) { return access::Network::Parse(entry).has_value(); });
}

// A listener for other hosts must be told whom it admits.
void CheckListeners(const Settings& settings, std::vector<BrokenRule>* broken) {
  if (settings.auth.enabled || HasNetwork(settings.auth.trusted)) return;
  const auto is_open = [](const std::string& address) {
    return !address.empty() && !IsLocalEndpoint(address);
  };
  const auto rule = [](const std::string& setting, const std::string& other_way) {
    return "on loopback, unless you name the networks to trust, as in " + setting +
           R"( = ["10.0.0.0/24"], or set up authentication with )" + other_way;
  };
  if (is_open(settings.monitor.listen) && !HasNetwork(settings.monitor.trusted))
    broken->push_back({"monitor.listen", rule("monitor.trusted", "auth.enabled")});
  if (!settings.tls.client_ca_file.empty() && settings.tls.client_auth == "require") return;
  if (std::ranges::any_of(settings.server.listen, is_open))
    broken->push_back({"server.listen", rule("auth.trusted", "auth.enabled")});
  if (is_open(ThriftAddress(settings.thrift.listen)) && settings.thrift.keytab.empty())
    broken->push_back(
        {"thrift.listen", rule("auth.trusted", "thrift.keytab, or auth.enabled and certificates")});
}

}  // namespace

std::vector<BrokenRule> CheckTogether(const Settings& settings, bool is_reload) {
  std::vector<BrokenRule> broken;
  if (settings.server.listen.empty()) broken.push_back({"server.listen", "at least one endpoint"});
  const std::set<std::string> endpoints(settings.server.listen.begin(),
                                        settings.server.listen.end());
  if (endpoints.size() != settings.server.listen.size()) {
    broken.push_back({"server.listen", "each endpoint once"});
  }
  if (settings.server.max_in_flight_per_client > settings.server.max_in_flight) {
    broken.push_back({"server.max_in_flight_per_client", "not above server.max_in_flight"});
  }
  if (!state::Pools().Configure({}, settings.compactor.budget))
    broken.push_back({"compactor.budget", "given only once for each pool"});
  CheckSecurity(settings, &broken);
  if (!is_reload) CheckListeners(settings, &broken);
  const auto& roots = settings.warehouse.roots;
  for (size_t i = 0; i < roots.size(); ++i) {
    if (HasPathPrefix(settings.store.path, roots[i])) {
      broken.push_back({"store.path", "outside the warehouse (it is inside " + roots[i] + ")"});
    }
    for (size_t j = 0; j < roots.size(); ++j) {
      if (i != j && IsInRoot(roots[j], roots[i])) {
        broken.push_back(
            {"warehouse.roots", "separate places, but " + roots[j] + " is inside " + roots[i]});
      }
    }
  }
  return broken;
}

}  // namespace skep::daemon
