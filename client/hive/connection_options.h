#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

namespace skep::hive {

struct ConnectionOptions {
  std::string uris;  // "thrift://HOST:PORT", or several separated by commas
  bool tls = false;
  std::string ca_file;    // implies TLS; empty: the system's authorities
  std::string principal;  // the metastore's, with _HOST for its host name; empty: no Kerberos
  std::string keytab;     // the client's; empty: the default credential cache
};

struct Address {
  std::string host;
  int port = 0;
  std::string uri;  // as given
};

// HOST[:PORT], with an IPv6 address in brackets.
std::optional<Address> ParseHostAndPort(std::string_view text, int default_port);

// Parses the URIs and checks that the files can be read. Errors: kInvalidRequest.
absl::StatusOr<std::vector<Address>> CheckOptions(const ConnectionOptions& options);

// Defines the flags on a CLI11 command, and returns the option --metastore.
template <class Command>
auto* AddConnectionFlags(Command& command, ConnectionOptions& options, const std::string& help) {
  auto* uris = command.add_option("--metastore", options.uris, help);
  uris->type_name("thrift://HOST:PORT");
  command.add_flag("--metastore-tls", options.tls, "Use TLS, trusting the system's authorities")
      ->needs(uris);
  command.add_option("--metastore-ca", options.ca_file, "Use TLS, trusting this PEM file")
      ->type_name("FILE")
      ->needs(uris);
  auto* principal = command.add_option("--metastore-principal",
                                       options.principal,
                                       "Use Kerberos; the metastore's principal: hive/_HOST@REALM");
  principal->type_name("NAME")->needs(uris);
  command
      .add_option("--keytab", options.keytab, "Log in with this keytab instead of kinit's ticket")
      ->type_name("FILE")
      ->needs(principal);
  return uris;
}

}  // namespace skep::hive
