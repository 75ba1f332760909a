#include "server/daemon/setting_table.h"

#include <algorithm>
#include <thread>

#include <fmt/format.h>

#include "server/access/policy.h"
#include "server/daemon/setting_kinds.h"
#include "storage/base/text.h"
#include "storage/fs/file_system.h"
#include "storage/fs/location.h"
#include "storage/meta/postgres/connection.h"
#include "storage/model/names.h"

namespace skep::daemon {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kSecond{1000};
constexpr milliseconds kDay{86'400'000};

std::string CheckPath(const std::string& path) {
  if (!fs::NormalizePath(path).ok() || path == "/") return "an absolute path without \"..\"";
  return {};
}

Item ReadRoot(const std::string& path) {
  const absl::StatusOr<std::string> normal = fs::NormalizeLocation(path);
  if (!normal.ok() && fs::IsUri(path)) return {"", "valid URIs; " + MessageOf(normal.status())};
  if (!normal.ok() || *normal == "/") return {"", "absolute paths without \"..\", each below /"};
  return {*normal, ""};
}

Item ReadEndpoint(const std::string& endpoint) {
  constexpr std::string_view kUnix = "unix:";
  constexpr size_t kMaxUnixPath = 107;  // sockaddr_un
  if (endpoint.starts_with(kUnix)) {
    const std::string path = endpoint.substr(kUnix.size());
    if (!CheckPath(path).empty()) return {"", "unix:/absolute/path or HOST:PORT"};
    if (path.size() > kMaxUnixPath) return {"", "a socket's path has 107 bytes at most"};
    return {endpoint, ""};
  }
  const size_t colon = endpoint.rfind(':');
  const auto port = colon == std::string::npos || colon == 0
                        ? std::nullopt
                        : ParseInt64(endpoint.substr(colon + 1));
  if (!port || *port < 0 || *port > 65535) return {"", "unix:/absolute/path or HOST:PORT"};
  return {endpoint, ""};
}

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

Item ReadGrant(const std::string& grant) {
  if (access::ParseGrant(grant)) return {grant, ""};
  return {"",
          "entries such as \"sales:writer:alice\": a database; reader, writer or operator; and a "
          "user, a @group or *"};
}

auto OneOf(std::vector<std::string> allowed) {
  return [allowed = std::move(allowed)](const std::string& text) -> std::string {
    if (std::find(allowed.begin(), allowed.end(), text) != allowed.end()) return {};
    return "one of " + JoinText(allowed, ", ");
  };
}

std::string CheckSynchronous(const std::string& text) {
  if (text == "normal" || text == "off")
    return "full or extra: less may lose acknowledged commits at power loss";
  return OneOf({"full", "extra"})(text);
}

std::string CheckTarget(const std::string& text) {
  if (text == "auto" || text == "stderr") return {};
  return CheckPath(text).empty() ? "" : "auto, stderr or an absolute path";
}

std::string CheckPool(const std::string& text) {
  return text.size() <= 256 && Printable(text) == text ? "" : "at most 256 printable characters";
}

std::string DefaultWorkers() {
  return std::to_string(std::max(1u, std::thread::hardware_concurrency() / 4));
}

void AddServerKeys(std::vector<Setting>* table) {
  table->push_back(ListKey(
      "server.listen",
      {"unix:/run/skep/skepd.sock", "127.0.0.1:7083"},
      "Endpoints of the gRPC services. Set up [tls] and [auth] before adding one for other hosts.",
      [](Settings & s) -> auto& { return s.server.listen; },
      ReadEndpoint));
  table->push_back(TextKey(
      "server.name",
      "",
      "This daemon's name among those that share store.url; empty: the host's name and the port.",
      [](Settings & s) -> auto& { return s.server.name; },
      CheckPool));
  table->push_back(DurationKey(
      "server.drain_timeout",
      "20s",
      "How long running calls may continue after SIGTERM.",
      [](Settings & s) -> auto& { return s.server.drain_timeout; },
      milliseconds(0),
      milliseconds(600'000)));
  table->push_back(SizeKey(
      "server.max_message",
      "4MiB",
      "Largest request accepted.",
      [](Settings & s) -> auto& { return s.server.max_message; },
      64 << 10,
      64 << 20));
  table->push_back(IntegerKey(
      "server.max_in_flight",
      "512",
      "Maximum concurrent calls; commit, abort, heartbeat and release are always accepted.",
      [](Settings & s) -> auto& { return s.server.max_in_flight; },
      4,
      1'000'000));
  table->push_back(IntegerKey(
      "server.max_in_flight_per_client",
      "64",
      "Maximum concurrent calls of one client process (metadata skep-client-id).",
      [](Settings & s) -> auto& { return s.server.max_in_flight_per_client; },
      1,
      1'000'000));
}

Setting StoreUrlKey() {
  Setting setting{"store.url",
                  Quote(""),
                  "postgresql://USER@HOST/DATABASE keeps the store there, shared with standby "
                  "daemons; empty: in store.path."};
  setting.set = [](const RawValue& value, Settings* settings) -> std::string {
    if (value.type != RawValue::Type::kText && !value.items.empty()) return "a quoted string";
    // A flag or variable was split at the commas between the hosts.
    settings->store.url = JoinText(value.items, ",");
    return settings->store.url.empty() ? "" : meta::postgres::CheckUrl(settings->store.url);
  };
  setting.show = [](const Settings& s) { return Quote(WithoutPassword(s.store.url)); };
  return setting;
}

void AddStoreKeys(std::vector<Setting>* table) {
  table->push_back(StoreUrlKey());
  table->push_back(DurationKey(
      "store.lease",
      "5s",
      "With store.url: how long the active daemon may be silent before a standby takes over.",
      [](Settings & s) -> auto& { return s.store.lease; },
      kSecond,
      milliseconds(60'000)));
  table->push_back(TextKey(
      "store.path",
      "/var/lib/skep/skep.db",
      "The store: a file on a local filesystem; its log and skep.lock go beside it.",
      [](Settings & s) -> auto& { return s.store.path; },
      CheckPath));
  table->push_back(TextKey(
      "store.form",
      "log",
      "log: write to a log, and apply it to SQLite later. tables: write straight to SQLite; "
      "slower.",
      [](Settings & s) -> auto& { return s.store.form; },
      OneOf({"log", "tables"})));
  table->push_back(TextKey(
      "store.synchronous",
      "full",
      "full: sync every write batch before replying. extra: sync the directory too.",
      [](Settings & s) -> auto& { return s.store.synchronous; },
      CheckSynchronous));
  table->push_back(BooleanKey(
      "store.auto_migrate",
      "true",
      "Copy and migrate a store of an older version instead of refusing to start.",
      [](Settings & s) -> auto& { return s.store.auto_migrate; }));
  table->push_back(SizeKey(
      "store.reserve",
      "16MiB",
      "Space reserved for commits and aborts on a full disk: about 160 bytes for each of "
      "txn.max_open.",
      [](Settings & s) -> auto& { return s.store.reserve; },
      1 << 20,
      1 << 30));
  table->push_back(TextKey(
      "backup.directory",
      "",
      "Path or URI for backups and the log's archive; empty: the directory backup beside the store.",
      [](Settings & s) -> auto& { return s.backup.directory; },
      [](const std::string& path) -> std::string {
        if (!fs::IsUri(path)) return path.empty() ? "" : CheckPath(path);
        const absl::Status valid = fs::NormalizeLocation(path).status();
        return valid.ok() ? "" : "a valid URI; " + MessageOf(valid);
      }));
  table->push_back(IntegerKey(
      "backup.keep",
      "14",
      "How many backups, and generations of the archive, stay when a new one is made; 0: all.",
      [](Settings & s) -> auto& { return s.backup.keep; },
      0,
      100'000));
  table->push_back(TextKey(
      "monitor.listen",
      "",
      "HOST:PORT of the status page, metrics and health checks; empty: off.",
      [](Settings & s) -> auto& { return s.monitor.listen; },
      [](const std::string& address) {
        const bool valid = !address.starts_with("unix:") && ReadEndpoint(address).broken.empty();
        return address.empty() || valid ? "" : "HOST:PORT, as 127.0.0.1:7084";
      }));
  table->push_back(DurationKey(
      "monitor.interval",
      "1m",
      "How often the delta directories of changed partitions are counted.",
      [](Settings & s) -> auto& { return s.monitor.interval; },
      milliseconds(10),
      milliseconds(86'400'000)));
  table->push_back(DurationKey(
      "monitor.max_replica_lag",
      "1h",
      "How long after its last round a replica counts as a problem.",
      [](Settings & s) -> auto& { return s.monitor.max_replica_lag; },
      kSecond,
      3650 * kDay));
  table->push_back(ListKey(
      "warehouse.roots",
      {},
      "Directories that may hold tables; new tables go in the first. Needed to create a table.",
      [](Settings & s) -> auto& { return s.warehouse.roots; },
      ReadRoot));
}

void AddThriftKeys(std::vector<Setting>* table) {
  table->push_back(TextKey(
      "thrift.listen",
      "",
      "Serve the Hive metastore's protocol on this port of loopback, or on HOST:PORT; empty: off.",
      [](Settings & s) -> auto& { return s.thrift.listen; },
      [](const std::string& text) {
        const bool valid = !text.starts_with("unix:") && CheckEndpoint(ThriftAddress(text)).empty();
        return text.empty() || valid ? "" : "PORT or HOST:PORT, as \"9083\"";
      }));
  table->push_back(IntegerKey(
      "thrift.max_connections",
      "1024",
      "Maximum Thrift connections, each with a thread; further ones wait.",
      [](Settings & s) -> auto& { return s.thrift.max_connections; },
      1,
      100'000));
  table->push_back(SizeKey(
      "thrift.max_message",
      "64MiB",
      "Largest Thrift request accepted.",
      [](Settings & s) -> auto& { return s.thrift.max_message; },
      64 << 10,
      1 << 30));
  table->push_back(SizeKey(
      "thrift.max_copy",
      "10GiB",
      "Largest table on S3 that a rename copies to its new directory; each file counts as 1 MiB "
      "more.",
      [](Settings & s) -> auto& { return s.thrift.max_copy; },
      0,
      int64_t{1} << 50));
  table->push_back(TextKey(
      "thrift.keytab",
      "",
      "The endpoint's Kerberos keys. If it is set, Thrift clients need Kerberos or a token.",
      [](Settings& s) -> auto& { return s.thrift.keytab; },
      [](const std::string& path) { return path.empty() ? "" : CheckPath(path); }));
  table->push_back(ListKey(
      "thrift.catalog_aliases",
      {},
      "Other names for the one catalog, hive, such as spark. They all have the same tables.",
      [](Settings& s) -> auto& { return s.thrift.catalog_aliases; },
      ReadCatalogAlias));
  table->push_back(ListKey(
      "delegation.proxies",
      {},
      "Who may get delegation tokens for other users, each as PROXY:USER or PROXY:*.",
      [](Settings& s) -> auto& { return s.delegation.proxies; },
      ReadProxy));
  table->push_back(DurationKey(
      "delegation.renew_interval",
      "1d",
      "How long a delegation token is valid unless renewed. A login renews one that has a renewer.",
      [](Settings& s) -> auto& { return s.delegation.renew_interval; },
      milliseconds(1000),
      365 * kDay));
  table->push_back(DurationKey(
      "delegation.max_lifetime",
      "7d",
      "How long renewals can keep it valid.",
      [](Settings& s) -> auto& { return s.delegation.max_lifetime; },
      milliseconds(1000),
      365 * kDay));
  table->push_back(DurationKey(
      "notifications.retention",
      "1d",
      "How long the Thrift endpoint's notification log keeps an event; 0s: no log.",
      [](Settings& s) -> auto& { return s.notifications.retention; },
      milliseconds(0),
      365 * kDay));
  table->push_back(SizeKey(
      "notifications.max_size",
      "128MiB",
      "Its limit in memory and in the store; beyond it, the oldest events go early.",
      [](Settings& s) -> auto& { return s.notifications.max_size; },
      256 << 10,
      int64_t{16} << 30));
  table->push_back(TextKey(
      "notifications.format",
      "json",
      "The form of its messages: json, as in Hive 3, or gzip, as in Hive 4.",
      [](Settings& s) -> auto& { return s.notifications.format; },
      OneOf({"json", "gzip"})));
  table->push_back(DurationKey(
      "discovery.interval",
      "5m",
      "How often tables with discover.partitions get new partitions and lose old ones; 0s: never.",
      [](Settings & s) -> auto& { return s.discovery.interval; },
      milliseconds(0),
      kDay));
}

void AddSecurityKeys(std::vector<Setting>* table) {
  const auto file = [](const std::string& path) { return path.empty() ? "" : CheckPath(path); };
  table->push_back(TextKey(
      "tls.cert_file",
      "",
      "The server's certificate chain, in PEM. If it is set, every TCP endpoint uses TLS.",
      [](Settings & s) -> auto& { return s.tls.cert_file; },
      file));
  table->push_back(TextKey(
      "tls.key_file",
      "",
      "Its private key, in PEM, without a passphrase.",
      [](Settings & s) -> auto& { return s.tls.key_file; },
      file));
  table->push_back(TextKey(
      "tls.client_ca_file",
      "",
      "The authorities that sign client certificates. Setting it turns on mutual TLS.",
      [](Settings & s) -> auto& { return s.tls.client_ca_file; },
      file));
  table->push_back(TextKey(
      "tls.client_auth",
      "require",
      "With mutual TLS: require a certificate, or make it optional so that a token is enough.",
      [](Settings & s) -> auto& { return s.tls.client_auth; },
      OneOf({"require", "optional"})));
  table->push_back(BooleanKey(
      "auth.enabled",
      "false",
      "Authenticate clients and enforce roles. Otherwise anyone who can connect is an operator.",
      [](Settings & s) -> auto& { return s.auth.enabled; }));
  table->push_back(TextKey(
      "auth.token_file",
      "",
      "The file that `skepctl token create` writes, normally /etc/skep/tokens.",
      [](Settings & s) -> auto& { return s.auth.token_file; },
      file));
  for (const auto& [name, members] : {std::pair("readers", &Settings::Auth::readers),
                                      std::pair("writers", &Settings::Auth::writers),
                                      std::pair("workers", &Settings::Auth::workers),
                                      std::pair("operators", &Settings::Auth::operators)}) {
    table->push_back(ListKey(
        fmt::format("auth.{}", name),
        {},
        fmt::format("The {}: Unix users, @groups and certificate names, or * for all of them.",
                    name),
        [members = members](Settings & s) -> auto& { return s.auth.*members; },
        ReadMember));
  }
  table->push_back(ListKey(
      "auth.grants",
      {},
      "Roles on single databases, each as DATABASE:ROLE:MEMBER.",
      [](Settings & s) -> auto& { return s.auth.grants; },
      ReadGrant));
  table->push_back(TextKey(
      "audit.target",
      "log",
      "Where audit events go: log, off, or the path of a file of JSON lines.",
      [](Settings & s) -> auto& { return s.audit.target; },
      [](const std::string& text) {
        const bool valid = text == "log" || text == "off" || CheckPath(text).empty();
        return valid ? "" : "log, off or an absolute path";
      }));
}

void AddTxnKeys(std::vector<Setting>* table) {
  table->push_back(DurationKey(
      "txn.timeout",
      "300s",
      "A transaction is aborted after this long without a heartbeat.",
      [](Settings & s) -> auto& { return s.txn.timeout; },
      kSecond,
      kDay));
  table->push_back(DurationKey(
      "txn.replication_timeout",
      "11d",
      "The same for replicated transactions.",
      [](Settings & s) -> auto& { return s.txn.replication_timeout; },
      kSecond,
      100 * kDay));
  table->push_back(DurationKey(
      "txn.reaper_interval",
      "30s",
      "Longest interval between checks for expired transactions.",
      [](Settings & s) -> auto& { return s.txn.reaper_interval; },
      kSecond,
      milliseconds(600'000)));
  table->push_back(IntegerKey(
      "txn.max_open",
      "100000",
      "Maximum open transactions. Once it is reached, opens are refused until 90% remain.",
      [](Settings & s) -> auto& { return s.txn.max_open; },
      10,
      10'000'000));
  table->push_back(IntegerKey(
      "txn.max_open_per_user",
      "0",
      "Maximum open transactions per user; 0: no separate limit.",
      [](Settings & s) -> auto& { return s.txn.max_open_per_user; },
      0,
      10'000'000));
  table->push_back(IntegerKey(
      "txn.max_batch",
      "1000",
      "Maximum transactions opened by one call.",
      [](Settings & s) -> auto& { return s.txn.max_batch; },
      1,
      1000));
  table->push_back(IntegerKey(
      "lock.max_components",
      "10000",
      "Maximum resources in one lock request.",
      [](Settings & s) -> auto& { return s.lock.max_components; },
      1,
      10'000));
  table->push_back(DurationKey(
      "lock.reader_bypass",
      "0s",
      "How long a waiting request lets readers pass it; 0s: never.",
      [](Settings & s) -> auto& { return s.lock.reader_bypass; },
      milliseconds(0),
      kDay));
}

void AddEventKeys(std::vector<Setting>* table) {
  table->push_back(IntegerKey(
      "events.max_events",
      "65536",
      "Events kept in memory for watchers that are behind.",
      [](Settings & s) -> auto& { return s.events.max_events; },
      1,
      100'000'000));
  table->push_back(SizeKey(
      "events.max_memory",
      "16MiB",
      "Memory limit for these events; those of the newest write batch are always kept.",
      [](Settings & s) -> auto& { return s.events.max_memory; },
      int64_t{64} << 10,
      int64_t{16} << 30));
}

void AddCompactionKeys(std::vector<Setting>* table) {
  table->push_back(BooleanKey(
      "initiator.enabled", "true", "Enqueue compactions by the thresholds below.", [
      ](Settings & s) -> auto& { return s.initiator.enabled; }));
  table->push_back(DurationKey(
      "initiator.interval",
      "300s",
      "How often changed partitions are checked.",
      [](Settings & s) -> auto& { return s.initiator.interval; },
      milliseconds(100),
      kDay));
  table->push_back(IntegerKey(
      "compactor.workers",
      DefaultWorkers(),
      "Concurrent compactions. Default: a quarter of the cores, at least one.",
      [](Settings & s) -> auto& { return s.compactor.workers; },
      0,
      256));
  table->push_back(IntegerKey(
      "compactor.delta_num_threshold",
      "10",
      "Number of deltas that triggers a minor compaction.",
      [](Settings & s) -> auto& { return s.compactor.delta_num_threshold; },
      2,
      1'000'000));
  table->push_back(RatioKey(
      "compactor.delta_pct_threshold",
      "0.1",
      "Ratio of delta bytes to base bytes that triggers a major compaction.",
      [](Settings & s) -> auto& { return s.compactor.delta_pct_threshold; },
      0.001,
      1000));
  table->push_back(DurationKey(
      "compactor.worker_lease",
      "10m",
      "A compaction is queued again after this long without a heartbeat from its worker.",
      [](Settings & s) -> auto& { return s.compactor.worker_lease; },
      30 * kSecond,
      kDay));
  table->push_back(IntegerKey(
      "compactor.failed_threshold",
      "2",
      "Consecutive failures that suspend automatic compaction of a partition.",
      [](Settings & s) -> auto& { return s.compactor.failed_threshold; },
      1,
      1000));
  table->push_back(DurationKey(
      "compactor.failed_retry",
      "7d",
      "How long it stays suspended; 0s: until something changes.",
      [](Settings & s) -> auto& { return s.compactor.failed_retry; },
      milliseconds(0),
      365 * kDay));
  table->push_back(IntegerKey(
      "compactor.aborted_count_threshold",
      "1000",
      "More aborted writes than this in a partition start a major compaction.",
      [](Settings & s) -> auto& { return s.compactor.aborted_count_threshold; },
      0,
      1'000'000'000));
  table->push_back(DurationKey(
      "compactor.aborted_age_threshold",
      "12h",
      "Aborted rows older than this start a compaction; 0s: never.",
      [](Settings & s) -> auto& { return s.compactor.aborted_age_threshold; },
      milliseconds(0),
      365 * kDay));
  table->push_back(IntegerKey(
      "compactor.threads",
      "0",
      "Threads per compaction; 0: one per core.",
      [](Settings & s) -> auto& { return s.compactor.threads; },
      0,
      256));
  table->push_back(TextKey(
      "compactor.naming",
      "hive4",
      "hive4: base_0000003_v0000009. hive3: base_0000003, which Apache Hive 3 needs.",
      [](Settings & s) -> auto& { return s.compactor.naming; },
      OneOf({"hive3", "hive4"})));
  table->push_back(TextKey(
      "compactor.pool",
      "default",
      "The pool whose requests the workers of this process take.",
      [](Settings & s) -> auto& { return s.compactor.pool; },
      CheckPool));
  table->push_back(DurationKey(
      "compactor.pool_timeout",
      "12h",
      "After this wait the default pool takes requests of other pools.",
      [](Settings & s) -> auto& { return s.compactor.pool_timeout; },
      milliseconds(0),
      365 * kDay));
}

void AddCleanerKeys(std::vector<Setting>* table) {
  table->push_back(BooleanKey(
      "cleaner.enabled", "true", "Remove what compactions replaced.", [](Settings & s) -> auto& {
        return s.cleaner.enabled;
      }));
  table->push_back(DurationKey(
      "cleaner.interval",
      "5s",
      "How often the cleaner runs.",
      [](Settings & s) -> auto& { return s.cleaner.interval; },
      milliseconds(10),
      kDay));
  table->push_back(DurationKey(
      "cleaner.retry_base",
      "300s",
      "Delay before an incomplete cleaning is retried; doubles up to sixteen times this.",
      [](Settings & s) -> auto& { return s.cleaner.retry_base; },
      kSecond,
      kDay));
  table->push_back(IntegerKey(
      "cleaner.retry_max",
      "5",
      "Retries before the compaction is marked FAILED.",
      [](Settings & s) -> auto& { return s.cleaner.retry_max; },
      0,
      1000));
  table->push_back(DurationKey(
      "cleaner.trash_retention",
      "1d",
      "How long removed directories stay in .skep-trash; 0s: delete them at once.",
      [](Settings & s) -> auto& { return s.cleaner.trash_retention; },
      milliseconds(0),
      365 * kDay));
  table->push_back(DurationKey(
      "cleaner.aborted_retention",
      "1d",
      "How long an aborted write id is remembered at least; must outlast any stalled writer.",
      [](Settings & s) -> auto& { return s.cleaner.aborted_retention; },
      kSecond,
      3650 * kDay));
  table->push_back(BooleanKey(
      "scrub.enabled",
      "true",
      "Read the files of transactional tables in the background, and compare their checksums.",
      [](Settings & s) -> auto& { return s.scrub.enabled; }));
  table->push_back(DurationKey(
      "scrub.interval",
      "30d",
      "How long after it was written or last read a file is read again.",
      [](Settings & s) -> auto& { return s.scrub.interval; },
      milliseconds(10),
      3650 * kDay));
  table->push_back(SizeKey(
      "scrub.rate",
      "16MiB",
      "How much is read per second at most.",
      [](Settings & s) -> auto& { return s.scrub.rate; },
      int64_t{1} << 10,
      int64_t{64} << 30));
  table->push_back(IntegerKey(
      "history.succeeded",
      "3",
      "Successful compactions kept in the history, per partition.",
      [](Settings & s) -> auto& { return s.history.succeeded; },
      0,
      1000));
  table->push_back(IntegerKey(
      "history.failed",
      "3",
      "Failed compactions kept, per partition.",
      [](Settings & s) -> auto& { return s.history.failed; },
      0,
      1000));
  table->push_back(IntegerKey(
      "history.refused",
      "3",
      "Refused compactions kept, per partition.",
      [](Settings & s) -> auto& { return s.history.refused; },
      0,
      1000));
  table->push_back(IntegerKey(
      "history.not_initiated",
      "2",
      "Records kept of compactions that the initiator skipped, per partition.",
      [](Settings & s) -> auto& { return s.history.not_initiated; },
      0,
      1000));
  table->push_back(DurationKey(
      "history.max_age",
      "7d",
      "How long a failure is kept once a later compaction has succeeded.",
      [](Settings & s) -> auto& { return s.history.max_age; },
      kSecond,
      3650 * kDay));
}

void AddLogKeys(std::vector<Setting>* table) {
  table->push_back(TextKey(
      "log.level",
      "info",
      "trace, debug, info, warn, error or critical.",
      [](Settings & s) -> auto& { return s.log.level; },
      OneOf({"trace", "debug", "info", "warn", "error", "critical"})));
  table->push_back(TextKey(
      "log.format",
      "auto",
      "text (logfmt), json; auto is text.",
      [](Settings & s) -> auto& { return s.log.format; },
      OneOf({"auto", "text", "json"})));
  table->push_back(TextKey(
      "log.target",
      "auto",
      "stderr, or a file's path (SIGUSR1 opens it again); auto is stderr.",
      [](Settings & s) -> auto& { return s.log.target; },
      CheckTarget));
}

std::string Replace(std::string text, char from, char to) {
  std::replace(text.begin(), text.end(), from, to);
  return text;
}

}  // namespace

std::string Setting::FlagName() const { return "--" + Replace(key, '_', '-'); }

std::string Setting::VariableName() const {
  std::string name = "SKEP_" + Replace(key, '.', '_');
  std::transform(name.begin(), name.end(), name.begin(), [](char c) {
    return c >= 'a' && c <= 'z' ? c - 32 : c;
  });
  return name;
}

const std::vector<Setting>& SettingTable() {
  static const std::vector<Setting>* const table = [] {
    auto* made = new std::vector<Setting>();  // lives as long as the process
    AddServerKeys(made);
    AddStoreKeys(made);
    AddThriftKeys(made);
    AddSecurityKeys(made);
    AddTxnKeys(made);
    AddEventKeys(made);
    AddCompactionKeys(made);
    AddCleanerKeys(made);
    AddLogKeys(made);
    return made;
  }();
  return *table;
}

std::string ThriftAddress(const std::string& listen) {
  return listen.find(':') == std::string::npos ? "127.0.0.1:" + listen : listen;
}

std::string CheckEndpoint(const std::string& endpoint) { return ReadEndpoint(endpoint).broken; }

std::string Quote(const std::string& text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') quoted += '\\';
    quoted += c;
  }
  return quoted + "\"";
}

}  // namespace skep::daemon
