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
  if (text == "auto" || text == "stderr") return {};
  return CheckPath(text).empty() ? "" : "auto, stderr or an absolute path";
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
      "server.listen",
      {"unix:/run/skep/skepd.sock", "127.0.0.1:7083"},
      "Endpoints of the gRPC services. Set up [tls] and [auth] before adding one for other hosts.",
      [](Settings& s) -> auto& { return s.server.listen; },
      ReadEndpoint));
  table->push_back(TextKey(
      "server.name",
      "",
      "This daemon's name among those that share store.url; empty: the host's name and the port.",
      [](Settings& s) -> auto& { return s.server.name; },
      CheckPool));
  table->push_back(DurationKey(
      "server.drain_timeout",
      "20s",
      "How long running calls may continue after SIGTERM.",
      [](Settings& s) -> auto& { return s.server.drain_timeout; },
      milliseconds(0),
      milliseconds(600'000)));
  table->push_back(SizeKey(
      "server.max_message",
      "4MiB",
      "Largest request accepted.",
      [](Settings& s) -> auto& { return s.server.max_message; },
      64 << 10,
      64 << 20));
  table->push_back(IntegerKey(
      "server.max_in_flight",
      "512",
      "Maximum concurrent calls; commit, abort, heartbeat and release are always accepted.",
      [](Settings& s) -> auto& { return s.server.max_in_flight; },
      4,
      1'000'000));
  table->push_back(IntegerKey(
      "server.max_in_flight_per_client",
      "64",
      "Maximum concurrent calls of one client process (metadata skep-client-id).",
      [](Settings& s) -> auto& { return s.server.max_in_flight_per_client; },
      1,
      1'000'000));
}

void AddStoreKeys(std::vector<Setting>* table) {
  table->push_back(StoreUrlKey());
  table->push_back(DurationKey(
      "store.lease",
      "5s",
      "With store.url: how long the active daemon may be silent before a standby takes over.",
      [](Settings& s) -> auto& { return s.store.lease; },
      kSecond,
      milliseconds(60'000)));
  table->push_back(TextKey(
      "store.path",
      "/var/lib/skep/skep.db",
      "The store: a file on a local filesystem; its log and skep.lock go beside it.",
      [](Settings& s) -> auto& { return s.store.path; },
      CheckPath));
  table->push_back(TextKey(
      "store.form",
      "log",
      "log: write to a log, and apply it to SQLite later. tables: write straight to SQLite; "
      "slower.",
      [](Settings& s) -> auto& { return s.store.form; },
      OneOf({"log", "tables"})));
  table->push_back(TextKey(
      "store.synchronous",
      "full",
      "full: sync every write batch before replying. extra: sync the directory too.",
      [](Settings& s) -> auto& { return s.store.synchronous; },
      CheckSynchronous));
  table->push_back(
      BooleanKey("store.auto_migrate",
                 "true",
                 "Copy and migrate a store of an older version instead of refusing to start.",
                 [](Settings& s) -> auto& { return s.store.auto_migrate; }));
  table->push_back(SizeKey(
      "store.reserve",
      "16MiB",
      "Space reserved for commits and aborts on a full disk: about 160 bytes for each of "
      "txn.max_open.",
      [](Settings& s) -> auto& { return s.store.reserve; },
      1 << 20,
      1 << 30));
  table->push_back(TextKey(
      "backup.directory",
      "",
      "Path or URI for backups and the log's archive; empty: the directory backup beside the "
      "store.",
      [](Settings& s) -> auto& { return s.backup.directory; },
      [](const std::string& path) -> std::string {
        if (!fs::IsUri(path)) return path.empty() ? "" : CheckPath(path);
        const absl::Status valid = fs::NormalizeLocation(path).status();
        return valid.ok() ? "" : "a valid URI; " + MessageOf(valid);
      }));
  table->push_back(IntegerKey(
      "backup.keep",
      "14",
      "How many backups, and generations of the archive, stay when a new one is made; 0: all.",
      [](Settings& s) -> auto& { return s.backup.keep; },
      0,
      100'000));
  table->push_back(TextKey(
      "monitor.listen",
      "",
      "HOST:PORT of the status page, metrics and health checks; empty: off.",
      [](Settings& s) -> auto& { return s.monitor.listen; },
      [](const std::string& address) {
        const bool valid = !address.starts_with("unix:") && ReadEndpoint(address).broken.empty();
        return address.empty() || valid ? "" : "HOST:PORT, as 127.0.0.1:7084";
      }));
  table->push_back(DurationKey(
      "monitor.interval",
      "1m",
      "How often the delta directories of changed partitions are counted.",
      [](Settings& s) -> auto& { return s.monitor.interval; },
      milliseconds(10),
      milliseconds(86'400'000)));
  table->push_back(DurationKey(
      "monitor.max_replica_lag",
      "1h",
      "How long after its last round a replica counts as a problem.",
      [](Settings& s) -> auto& { return s.monitor.max_replica_lag; },
      kSecond,
      3650 * kDay));
  table->push_back(ListKey(
      "warehouse.roots",
      {},
      "Directories that may hold tables; new tables go in the first. Needed to create a table.",
      [](Settings& s) -> auto& { return s.warehouse.roots; },
      ReadRoot));
}

void AddTxnKeys(std::vector<Setting>* table) {
  table->push_back(DurationKey(
      "txn.timeout",
      "300s",
      "A transaction is aborted after this long without a heartbeat.",
      [](Settings& s) -> auto& { return s.txn.timeout; },
      kSecond,
      kDay));
  table->push_back(DurationKey(
      "txn.replication_timeout",
      "11d",
      "The same for replicated transactions.",
      [](Settings& s) -> auto& { return s.txn.replication_timeout; },
      kSecond,
      100 * kDay));
  table->push_back(DurationKey(
      "txn.reaper_interval",
      "30s",
      "Longest interval between checks for expired transactions.",
      [](Settings& s) -> auto& { return s.txn.reaper_interval; },
      kSecond,
      milliseconds(600'000)));
  table->push_back(IntegerKey(
      "txn.max_open",
      "100000",
      "Maximum open transactions. Once it is reached, opens are refused until 90% remain.",
      [](Settings& s) -> auto& { return s.txn.max_open; },
      10,
      10'000'000));
  table->push_back(IntegerKey(
      "txn.max_open_per_user",
      "0",
      "Maximum open transactions per user; 0: no separate limit.",
      [](Settings& s) -> auto& { return s.txn.max_open_per_user; },
      0,
      10'000'000));
  table->push_back(IntegerKey(
      "txn.max_batch",
      "1000",
      "Maximum transactions opened by one call.",
      [](Settings& s) -> auto& { return s.txn.max_batch; },
      1,
      1000));
  table->push_back(IntegerKey(
      "lock.max_components",
      "10000",
      "Maximum resources in one lock request.",
      [](Settings& s) -> auto& { return s.lock.max_components; },
      1,
      10'000));
  table->push_back(DurationKey(
      "lock.reader_bypass",
      "0s",
      "How long a waiting request lets readers pass it; 0s: never.",
      [](Settings& s) -> auto& { return s.lock.reader_bypass; },
      milliseconds(0),
      kDay));
}

void AddEventKeys(std::vector<Setting>* table) {
  table->push_back(IntegerKey(
      "events.max_events",
      "65536",
      "Events kept in memory for watchers that are behind.",
      [](Settings& s) -> auto& { return s.events.max_events; },
      1,
      100'000'000));
  table->push_back(SizeKey(
      "events.max_memory",
      "16MiB",
      "Memory limit for these events; those of the newest write batch are always kept.",
      [](Settings& s) -> auto& { return s.events.max_memory; },
      int64_t{64} << 10,
      int64_t{16} << 30));
}

void AddLogKeys(std::vector<Setting>* table) {
  table->push_back(TextKey(
      "log.level",
      "info",
      "trace, debug, info, warn, error or critical.",
      [](Settings& s) -> auto& { return s.log.level; },
      OneOf({"trace", "debug", "info", "warn", "error", "critical"})));
  table->push_back(TextKey(
      "log.format",
      "auto",
      "text (logfmt), json; auto is text.",
      [](Settings& s) -> auto& { return s.log.format; },
      OneOf({"auto", "text", "json"})));
  table->push_back(TextKey(
      "log.target",
      "auto",
      "stderr, or a file's path (SIGUSR1 opens it again); auto is stderr.",
      [](Settings& s) -> auto& { return s.log.target; },
      CheckTarget));
}

}  // namespace skep::daemon
