#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace skep::daemon {

// The effective configuration, typed. What each key means and its default are in setting_table.cc,
// which the default file, the command line and the checks come from.
struct Settings {
  struct Server {
    std::vector<std::string> listen;
    std::string name;  // empty: from the host and the port
    std::chrono::milliseconds drain_timeout{0};
    int64_t max_message = 0;
    int64_t max_in_flight = 0;
    int64_t max_in_flight_per_client = 0;
  } server;
  struct Store {
    std::string path;
    std::string url;  // empty: the store is local
    std::chrono::milliseconds lease{0};
    std::string synchronous;  // "full", "extra"
    bool auto_migrate = false;
    int64_t reserve = 0;  // bytes
  } store;
  struct Backup {
    std::string directory;  // empty: "backup" beside the store
    int64_t keep = 0;
  } backup;
  struct Monitor {
    std::string listen;  // empty: off
    std::vector<std::string> trusted;
    std::chrono::milliseconds interval{0};
    std::chrono::milliseconds max_replica_lag{0};
    bool has_max_replica_lag = false;  // it is set, and not only the default
  } monitor;
  struct Thrift {
    std::string listen;  // PORT or HOST:PORT; empty: off
    int64_t max_connections = 0;
    int64_t max_message = 0;
    int64_t max_copy = 0;
    std::string keytab;
    std::vector<std::string> catalog_aliases;
    std::vector<std::string> trusted_clients;
    bool serve_trino = false;
    bool serve_cloudera = false;
  } thrift;
  struct Delegation {
    std::vector<std::string> proxies;  // PROXY:USER
    std::chrono::milliseconds renew_interval{0};
    std::chrono::milliseconds max_lifetime{0};
    bool has_renew_interval = false;  // it is set, and not only the default
  } delegation;
  struct Notifications {
    std::chrono::milliseconds retention{0};
    int64_t max_size = 0;
    std::string format;  // "json", "gzip"
  } notifications;
  struct Warehouse {
    std::vector<std::string> roots;  // normalised
  } warehouse;
  struct Tls {
    std::string cert_file;
    std::string key_file;
    std::string client_ca_file;
    std::string client_auth;  // "require", "optional"
  } tls;
  struct Auth {
    bool enabled = false;
    std::vector<std::string> trusted;
    std::string token_file;
    std::vector<std::string> readers;
    std::vector<std::string> writers;
    std::vector<std::string> workers;
    std::vector<std::string> operators;
    std::vector<std::string> grants;  // DATABASE:ROLE:MEMBER
    bool read_only = false;           // of a local warehouse; no setting
    bool operator==(const Auth&) const = default;
  } auth;
  struct Audit {
    std::string target;  // "log", "off" or a file's path
  } audit;
  struct Txn {
    std::chrono::milliseconds timeout{0};
    std::chrono::milliseconds reaper_interval{0};
    std::chrono::milliseconds replication_timeout{0};
    int64_t max_open = 0;
    int64_t max_open_per_user = 0;
    int64_t max_batch = 0;
  } txn;
  struct Lock {
    int64_t max_components = 0;
    std::chrono::milliseconds reader_bypass{0};
  } lock;
  struct Events {
    int64_t max_events = 0;
    int64_t max_memory = 0;  // bytes
  } events;
  struct Initiator {
    bool enabled = false;
    std::chrono::milliseconds interval{0};
    bool operator==(const Initiator&) const = default;
  } initiator;
  struct Compactor {
    int64_t workers = 0;
    int64_t delta_num_threshold = 0;
    double delta_pct_threshold = 0;
    bool has_thresholds = false;  // one of these two was set
    int64_t large_partition = 0;  // bytes
    std::chrono::milliseconds rewrite_interval{0};
    std::chrono::milliseconds cluster_after{0};
    int64_t resume_size = 0;  // bytes
    std::chrono::milliseconds worker_lease{0};
    int64_t failed_threshold = 0;
    std::chrono::milliseconds failed_retry{0};
    int64_t threads = 0;
    std::string naming;  // "hive3", "hive4"
    std::string pool;
    std::chrono::milliseconds pool_timeout{0};
    std::vector<std::string> hours;  // both as state::Pools takes them
    std::vector<std::string> budget;
    int64_t aborted_count_threshold = 0;
    std::chrono::milliseconds aborted_age_threshold{0};
    bool operator==(const Compactor&) const = default;
  } compactor;
  struct Cleaner {
    bool enabled = false;
    std::chrono::milliseconds interval{0};
    std::chrono::milliseconds retry_base{0};
    int64_t retry_max = 0;
    std::chrono::milliseconds trash_retention{0};
    std::chrono::milliseconds aborted_retention{0};
    std::chrono::milliseconds quiet_interval{0};
    bool operator==(const Cleaner&) const = default;
  } cleaner;
  struct Discovery {
    std::chrono::milliseconds interval{0};
    bool operator==(const Discovery&) const = default;
  } discovery;
  struct Scrub {
    bool enabled = false;
    std::chrono::milliseconds interval{0};
    int64_t rate = 0;  // bytes per second
    int64_t max_rate = 0;
    bool cold_storage = false;
    bool operator==(const Scrub&) const = default;
  } scrub;
  struct History {
    int64_t succeeded = 0;
    int64_t failed = 0;
    int64_t refused = 0;
    int64_t not_initiated = 0;
    std::chrono::milliseconds max_age{0};
  } history;
  struct Log {
    std::string level;   // a LogLevel's name
    std::string format;  // "text", "json"
    std::string target;  // "stderr" or a file's path
    bool operator==(const Log&) const = default;
  } log;
};

}  // namespace skep::daemon
