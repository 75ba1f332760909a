// The settings of the metastore endpoint, of TLS and of roles.

#include "server/access/policy.h"
#include "server/daemon/config/setting_groups.h"
#include "storage/model/names.h"

namespace skep::daemon {
namespace {

Item ReadMember(const std::string& member) {
  if (member.empty() || member == "@" || Printable(member) != member)
    return {"", "names of users, @groups, or *"};
  return {member, ""};
}

Item ReadProxy(const std::string& entry) {
  const std::vector<std::string_view> names = SplitText(entry, ':');
  const auto is_user = [](std::string_view name) {
    return !name.empty() && !name.starts_with('@') && name.find_first_of("*, ") == name.npos &&
           Printable(name) == name;
  };
  if (names.size() == 2 && is_user(names[0]) && (names[1] == "*" || is_user(names[1])))
    return {entry, ""};
  return {"", R"(entries such as "hive:*" or "livy:alice": a user, and for whom it may act)"};
}

Item ReadCatalogAlias(const std::string& name) {
  const absl::StatusOr<std::string> alias = MakeDatabaseName(name);
  if (alias.ok()) return {*alias, ""};
  return {"", R"(names of catalogs, such as "spark")"};
}

Item ReadClient(const std::string& name) {
  if (!name.empty() && Printable(name) == name) return {name, ""};
  return {"", R"(entries such as "trino", "10.0.0.7" or "*")"};
}

Item ReadGrant(const std::string& grant) {
  if (access::ParseGrant(grant)) return {grant, ""};
  return {"",
          "entries such as \"sales:writer:alice\": a database; reader, writer or operator; and a "
          "user, a @group or *"};
}

}  // namespace

Item ReadTrusted(const std::string& entry) {
  const bool is_name = entry.find_first_of("/:*, ") == entry.npos &&
                       entry.find_first_not_of("0123456789.") != entry.npos;
  if (is_name ? ReadMember(entry).broken.empty() : access::Network::Parse(entry).has_value())
    return {entry, ""};
  return {"", R"(local users, @groups or networks, such as "trino", "@hadoop" or "10.0.0.0/24")"};
}

void AddThriftKeys(std::vector<Setting>* table) {
  table->push_back(TextKey(
      SKEP_FIELD(thrift.listen),
      "",
      "Serve the Hive metastore's protocol on this port of loopback, or on HOST:PORT; empty: off.",
      [](const std::string& text) {
        const bool valid = !text.starts_with("unix:") && CheckEndpoint(ThriftAddress(text)).empty();
        return text.empty() || valid ? "" : "PORT or HOST:PORT, as \"9083\"";
      }));
  table->push_back(IntegerKey(SKEP_FIELD(thrift.max_connections),
                              "1024",
                              "Maximum Thrift connections, each with a thread; further ones wait.",
                              1,
                              100'000));
  table->push_back(SizeKey(SKEP_FIELD(thrift.max_message),
                           "64MiB",
                           "Largest Thrift request accepted.",
                           64 << 10,
                           1 << 30));
  table->push_back(SizeKey(SKEP_FIELD(thrift.max_copy),
                           "10GiB",
                           "Largest table on an object store that a rename copies to its new "
                           "directory; each file counts as 1 MiB "
                           "more.",
                           0,
                           int64_t{1} << 50));
  table->push_back(TextKey(
      SKEP_FIELD(thrift.keytab),
      "",
      "The endpoint's Kerberos keys. If it is set, Thrift clients need Kerberos or a token.",
      [](const std::string& path) { return path.empty() ? "" : CheckPath(path); }));
  table->push_back(ListKey(
      SKEP_FIELD(thrift.catalog_aliases),
      {},
      "Other names for the one catalog, hive, such as spark. They all have the same tables.",
      ReadCatalogAlias));
  table->push_back(ListKey(SKEP_FIELD(thrift.trusted_clients),
                           {},
                           "Logins or IP addresses that always get the locations of partitions "
                           "that they name; * for all.",
                           ReadClient));
  table->push_back(BooleanKey(SKEP_FIELD(thrift.serve_trino),
                              "true",
                              "Write transactional tables so that Trino reads them correctly; "
                              "false: refuse Trino those tables."));
  table->push_back(
      BooleanKey(SKEP_FIELD(thrift.serve_cloudera),
                 "false",
                 "Also speak the field numbers of HDP and CDP, which Impala expects."));
  table->push_back(
      ListKey(SKEP_FIELD(delegation.proxies),
              {},
              "Who may get delegation tokens for other users, each as PROXY:USER or PROXY:*.",
              ReadProxy));
  table->push_back(DurationKey(
      SKEP_FIELD(delegation.renew_interval),
      "1d",
      "How long a delegation token is valid unless renewed. If unset, a login renews it too.",
      milliseconds(1000),
      365 * kDay));
  table->push_back(DurationKey(SKEP_FIELD(delegation.max_lifetime),
                               "7d",
                               "How long renewals can keep it valid.",
                               milliseconds(1000),
                               365 * kDay));
  table->push_back(
      DurationKey(SKEP_FIELD(notifications.retention),
                  "1d",
                  "How long the Thrift endpoint's notification log keeps an event; 0s: no log.",
                  milliseconds(0),
                  365 * kDay));
  table->push_back(
      SizeKey(SKEP_FIELD(notifications.max_size),
              "128MiB",
              "Its limit in memory and in the store; beyond it, the oldest events go early.",
              256 << 10,
              int64_t{16} << 30));
  table->push_back(TextKey(SKEP_FIELD(notifications.format),
                           "json",
                           "The form of its messages: json, as in Hive 3, or gzip, as in Hive 4.",
                           OneOf({"json", "gzip"})));
  table->push_back(DurationKey(
      SKEP_FIELD(discovery.interval),
      "5m",
      "How often tables with discover.partitions get new partitions and lose old ones; 0s: never.",
      milliseconds(0),
      kDay));
}

void AddSecurityKeys(std::vector<Setting>* table) {
  const auto file = [](const std::string& path) { return path.empty() ? "" : CheckPath(path); };
  table->push_back(
      TextKey(SKEP_FIELD(tls.cert_file),
              "",
              "The server's certificate chain, in PEM. If it is set, every TCP endpoint uses TLS.",
              file));
  table->push_back(TextKey(
      SKEP_FIELD(tls.key_file), "", "Its private key, in PEM, without a passphrase.", file));
  table->push_back(
      TextKey(SKEP_FIELD(tls.client_ca_file),
              "",
              "The authorities that sign client certificates. Setting it turns on mutual TLS.",
              file));
  table->push_back(TextKey(
      SKEP_FIELD(tls.client_auth),
      "require",
      "With mutual TLS: require a certificate, or make it optional so that a token is enough.",
      OneOf({"require", "optional"})));
  table->push_back(BooleanKey(
      SKEP_FIELD(auth.enabled),
      "false",
      "Authenticate clients and enforce roles. Otherwise every admitted client is an operator."));
  table->push_back(ListKey(SKEP_FIELD(auth.trusted),
                           {},
                           "Without auth.enabled: the local users, @groups and networks that the "
                           "ports admit, besides the Unix socket's users.",
                           ReadTrusted));
  table->push_back(
      TextKey(SKEP_FIELD(auth.token_file),
              "",
              "The file that `skepctl token create` writes, normally /etc/skep/tokens.",
              file));
  for (const auto& [name, members] : {std::pair("readers", &Settings::Auth::readers),
                                      std::pair("writers", &Settings::Auth::writers),
                                      std::pair("workers", &Settings::Auth::workers),
                                      std::pair("operators", &Settings::Auth::operators)}) {
    table->push_back(ListKey(
        {fmt::format("auth.{}", name),
         [members = members](Settings& s) -> auto& { return s.auth.*members; }},
        {},
        fmt::format("The {}: Unix users, @groups and certificate names, or * for all of them.",
                    name),
        ReadMember));
  }
  table->push_back(ListKey(SKEP_FIELD(auth.grants),
                           {},
                           "Roles on single databases, each as DATABASE:ROLE:MEMBER.",
                           ReadGrant));
  table->push_back(TextKey(SKEP_FIELD(audit.target),
                           "log",
                           "Where audit events go: log, off, or the path of a file of JSON lines.",
                           [](const std::string& text) {
                             const bool valid =
                                 text == "log" || text == "off" || CheckPath(text).empty();
                             return valid ? "" : "log, off or an absolute path";
                           }));
}

}  // namespace skep::daemon
