// The settings of the listeners, the store, transactions and the log.

#include "server/daemon/config/setting_groups.h"
#include "storage/fs/location.h"
#include "storage/meta/postgres/connection.h"

namespace skep::daemon {
namespace {

Item ReadRoot(const std::string& path) {
  const absl::StatusOr<std::string> normal = fs::NormalizeLocation(path);
  if (!normal.ok() && fs::IsUri(path)) return {"", "valid URIs; " + MessageOf(normal.status())};
  if (!normal.ok() || *normal == "/") return {"", "absolute paths without \"..\", each below /"};
  return {*normal, ""};
}

std::string CheckSynchronous(const std::string& text) {
  if (text == "normal" || text == "off")
    return "full or extra: less may lose acknowledged commits at power loss";
  return OneOf({"full", "extra"})(text);
}

std::string CheckTarget(const std::string& text) {
  if (text == "stderr") return {};
  return CheckPath(text).empty() ? "" : "stderr or an absolute path";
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

}  // namespace

void AddServerKeys(std::vector<Setting>* table) {
  table->push_back(ListKey(
      SKEP_FIELD(server.listen),
      {"unix:/run/skep/skepd.sock", "127.0.0.1:7083"},
      "Endpoints of the gRPC services. One for other hosts needs auth.enabled or auth.trusted.",
      ReadEndpoint));
  table->push_back(TextKey(
      SKEP_FIELD(server.name),
      "",
      "This daemon's name among those that share store.url; empty: the host's name and the port.",
      CheckPool));
  table->push_back(DurationKey(SKEP_FIELD(server.drain_timeout),
                               "20s",
                               "How long running calls may continue after SIGTERM.",
                               milliseconds(0),
                               milliseconds(600'000)));
  table->push_back(SizeKey(
      SKEP_FIELD(server.max_message), "4MiB", "Largest request accepted.", 64 << 10, 64 << 20));
  table->push_back(IntegerKey(
      SKEP_FIELD(server.max_in_flight),
      "512",
      "Maximum concurrent calls; commit, abort, heartbeat and release are always accepted.",
      4,
      1'000'000));
  table->push_back(
      IntegerKey(SKEP_FIELD(server.max_in_flight_per_client),
                 "64",
                 "Maximum concurrent calls of one client process (metadata skep-client-id).",
                 1,
                 1'000'000));
}

void AddStoreKeys(std::vector<Setting>* table) {
  table->push_back(StoreUrlKey());
  table->push_back(DurationKey(
      SKEP_FIELD(store.lease),
      "5s",
      "With store.url: how long the active daemon may be silent before a standby takes over.",
      kSecond,
      milliseconds(60'000)));
  table->push_back(
      TextKey(SKEP_FIELD(store.path),
              "/var/lib/skep/skep.db",
              "The store: a file on a local filesystem; its log and skep.lock go beside it.",
              CheckPath));
  table->push_back(
      TextKey(SKEP_FIELD(store.synchronous),
              "full",
              "full: sync every write batch before replying. extra: sync the directory too.",
              CheckSynchronous));
  table->push_back(
      BooleanKey(SKEP_FIELD(store.auto_migrate),
                 "true",
                 "Copy and migrate a store of an older version instead of refusing to start."));
  table->push_back(
      SizeKey(SKEP_FIELD(store.reserve),
              "16MiB",
              "Space reserved for commits and aborts on a full disk: about 160 bytes for each of "
              "txn.max_open.",
              1 << 20,
              1 << 30));
  table->push_back(TextKey(
      SKEP_FIELD(backup.directory),
      "",
      "Path or URI for backups and the log's archive; empty: the directory backup beside the "
      "store.",
      [](const std::string& path) -> std::string {
        if (!fs::IsUri(path)) return path.empty() ? "" : CheckPath(path);
        const absl::Status valid = fs::NormalizeLocation(path).status();
        return valid.ok() ? "" : "a valid URI; " + MessageOf(valid);
      }));
  table->push_back(IntegerKey(
      SKEP_FIELD(backup.keep),
      "14",
      "How many backups, and generations of the archive, stay when a new one is made; 0: all.",
      0,
      100'000));
  table->push_back(TextKey(SKEP_FIELD(monitor.listen),
                           "",
                           "HOST:PORT of the status page, metrics and health checks; empty: off.",
                           [](const std::string& address) {
                             const bool valid = !address.starts_with("unix:") &&
                                                ReadEndpoint(address).broken.empty();
                             return address.empty() || valid ? "" : "HOST:PORT, as 127.0.0.1:7084";
                           }));
  table->push_back(ListKey(SKEP_FIELD(monitor.trusted),
                           {},
                           "Further local users, @groups and networks that may see the status page "
                           "and the metrics.",
                           ReadTrusted));
  table->push_back(DurationKey(SKEP_FIELD(monitor.interval),
                               "1m",
                               "How often the status page and the metrics rank the partitions.",
                               milliseconds(10),
                               milliseconds(86'400'000)));
  table->push_back(DurationKey(SKEP_FIELD(monitor.max_replica_lag),
                               "1h",
                               "How long after its last round a replica counts as a problem.",
                               kSecond,
                               3650 * kDay));
  table->push_back(ListKey(
      SKEP_FIELD(warehouse.roots),
      {},
      "Directories that may hold tables; new tables go in the first. Needed to create a table.",
      ReadRoot));
}

void AddTxnKeys(std::vector<Setting>* table) {
  table->push_back(DurationKey(SKEP_FIELD(txn.timeout),
                               "300s",
                               "A transaction is aborted after this long without a heartbeat.",
                               kSecond,
                               kDay));
  table->push_back(DurationKey(SKEP_FIELD(txn.replication_timeout),
                               "11d",
                               "The same for replicated transactions.",
                               kSecond,
                               100 * kDay));
  table->push_back(DurationKey(SKEP_FIELD(txn.reaper_interval),
                               "30s",
                               "Longest interval between checks for expired transactions.",
                               kSecond,
                               milliseconds(600'000)));
  table->push_back(IntegerKey(
      SKEP_FIELD(txn.max_open),
      "100000",
      "Maximum open transactions. Once it is reached, opens are refused until 90% remain.",
      10,
      10'000'000));
  table->push_back(IntegerKey(SKEP_FIELD(txn.max_open_per_user),
                              "0",
                              "Maximum open transactions per user; 0: no separate limit.",
                              0,
                              10'000'000));
  table->push_back(IntegerKey(
      SKEP_FIELD(txn.max_batch), "1000", "Maximum transactions opened by one call.", 1, 1000));
  table->push_back(IntegerKey(SKEP_FIELD(lock.max_components),
                              "10000",
                              "Maximum resources in one lock request.",
                              1,
                              10'000));
  table->push_back(DurationKey(SKEP_FIELD(lock.reader_bypass),
                               "0s",
                               "How long a waiting request lets readers pass it; 0s: never.",
                               milliseconds(0),
                               kDay));
}

void AddEventKeys(std::vector<Setting>* table) {
  table->push_back(IntegerKey(SKEP_FIELD(events.max_events),
                              "65536",
                              "Events kept in memory for watchers that are behind.",
                              1,
                              100'000'000));
  table->push_back(
      SizeKey(SKEP_FIELD(events.max_memory),
              "16MiB",
              "Memory limit for these events; those of the newest write batch are always kept.",
              int64_t{64} << 10,
              int64_t{16} << 30));
}

void AddLogKeys(std::vector<Setting>* table) {
  table->push_back(TextKey(SKEP_FIELD(log.level),
                           "info",
                           "trace, debug, info, warn, error or critical.",
                           OneOf({"trace", "debug", "info", "warn", "error", "critical"})));
  table->push_back(
      TextKey(SKEP_FIELD(log.format), "text", "text (logfmt) or json.", OneOf({"text", "json"})));
  table->push_back(TextKey(SKEP_FIELD(log.target),
                           "stderr",
                           "stderr, or a file's path (SIGUSR1 opens it again).",
                           CheckTarget));
}

}  // namespace skep::daemon
