#include "server/daemon/part_options.h"

#include <algorithm>

#include "server/daemon/config/setting_table.h"
#include "server/daemon/process/worker_process.h"
#include "server/daemon/security.h"
#include "server/daemon/store_options.h"

namespace skep::daemon {
namespace {

TrinoMode TrinoModeOf(const Settings& settings) {
  return {!settings.thrift.listen.empty() && settings.thrift.serve_trino};
}

state::Options StateOptions(const Settings& settings) {
  state::Options options;
  options.txn_timeout = settings.txn.timeout;
  options.replication_timeout = settings.txn.replication_timeout;
  options.max_open_txns = settings.txn.max_open;
  options.max_open_txns_per_user = settings.txn.max_open_per_user;
  options.max_batch = settings.txn.max_batch;
  options.max_lock_components = settings.lock.max_components;
  options.reader_bypass = settings.lock.reader_bypass;
  options.claim_lease = settings.compactor.worker_lease;
  options.history_succeeded = settings.history.succeeded;
  options.history_failed = settings.history.failed;
  options.history_refused = settings.history.refused;
  options.history_not_initiated = settings.history.not_initiated;
  options.history_max_age = settings.history.max_age;
  options.failed_threshold = settings.compactor.failed_threshold;
  options.clean_retries = settings.cleaner.retry_max;
  options.naming =
      settings.compactor.naming == "hive3" ? OutputNaming::kHive3 : OutputNaming::kHive4;
  options.serves_thrift = !settings.thrift.listen.empty();
  options.trino = TrinoModeOf(settings);
  options.pool_timeout = settings.compactor.pool_timeout;
  if (!settings.thrift.listen.empty())
    options.notifications = {settings.notifications.retention, settings.notifications.max_size};
  options.attachment_named_by = thrift::DescriptorNamedBy;
  return options;
}

}  // namespace

loop::LoopServer::Options LoopOptions(const Settings& settings) {
  loop::LoopServer::Options options;
  options.core.state = StateOptions(settings);
  options.core.reaper_interval = settings.txn.reaper_interval;
  options.transport.listen = settings.server.listen;
  options.transport.max_message = settings.server.max_message;
  options.transport.limits = {settings.server.max_in_flight,
                              settings.server.max_in_flight_per_client};
  options.transport.tls = TlsFilesOf(settings);
  options.transport.require_client_certificate = settings.tls.client_auth == "require";
  return options;
}

std::chrono::milliseconds SweepInterval(const Settings& settings) {
  return std::min<std::chrono::milliseconds>(settings.cleaner.interval, std::chrono::seconds(5));
}

duties::InitiatorRules ServerRulesOf(const Settings& settings) {
  duties::InitiatorRules rules = InitiatorRulesOf(settings);
  rules.trino = TrinoModeOf(settings);
  rules.cluster_after = settings.compactor.cluster_after;
  if (!settings.compactor.has_thresholds)
    rules.cost = {settings.compactor.large_partition, settings.compactor.rewrite_interval};
  return rules;
}

duties::Duties::Options DutyOptionsOf(const Settings& settings, bool restored) {
  duties::Duties::Options options;
  options.initiator.emplace().interval = settings.initiator.interval;
  options.initiator->rules = ServerRulesOf(settings);
  if (!settings.initiator.enabled || restored) options.initiator.reset();
  options.cleaner.emplace().interval = settings.cleaner.interval;
  options.cleaner->retry = settings.cleaner.retry_base;
  options.cleaner->max_retry = 16 * settings.cleaner.retry_base;
  options.cleaner->use_trash = settings.cleaner.trash_retention.count() > 0;
  if (!settings.cleaner.enabled || restored) options.cleaner.reset();
  options.sweeper = {.interval = SweepInterval(settings),
                     .clean = options.cleaner.has_value(),
                     .trash_retention = settings.cleaner.trash_retention,
                     .aborted_retention = settings.cleaner.aborted_retention,
                     .quiet_interval = settings.cleaner.quiet_interval};
  return options;
}

thrift::ThriftServer::Options ThriftOptionsOf(const Settings& settings) {
  return {.listen = ThriftAddress(settings.thrift.listen),
          .max_connections = settings.thrift.max_connections,
          .max_message = settings.thrift.max_message,
          .keytab = settings.thrift.keytab,
          .tls = TlsFilesOf(settings),
          .require_client_certificate = settings.tls.client_auth == "require"};
}

thrift::Environment ThriftEnvironmentOf(const Settings& settings,
                                        fs::FileSystem& fs,
                                        Clock& clock,
                                        const loop::ReachOf& reach_of) {
  return {fs,
          clock,
          settings.warehouse.roots,
          settings.txn.timeout,
          settings.thrift.max_copy,
          reach_of,
          {settings.delegation.proxies,
           settings.delegation.renew_interval,
           settings.delegation.max_lifetime,
           {fs::ParentPath(settings.store.path), BackupDirectoryOf(settings)},
           !settings.delegation.has_renew_interval},
          settings.notifications.format == "gzip",
          settings.thrift.catalog_aliases,
          TrinoModeOf(settings),
          settings.thrift.serve_cloudera,
          settings.thrift.trusted_clients};
}

}  // namespace skep::daemon
