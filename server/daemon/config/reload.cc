#include "server/daemon/config/reload.h"

#include "server/daemon/config/setting_table.h"

namespace skep::daemon {

Reload PlanReload(const Settings& running, const Settings& configured) {
  Reload reload{running};
  Settings& next = reload.settings;
  next.server.drain_timeout = configured.server.drain_timeout;
  next.backup = configured.backup;
  next.initiator = configured.initiator;
  next.compactor = configured.compactor;
  next.cleaner = configured.cleaner;
  next.scrub = configured.scrub;
  next.log = configured.log;
  next.monitor.trusted = configured.monitor.trusted;
  next.audit = configured.audit;
  if (configured.auth.enabled == running.auth.enabled) next.auth = configured.auth;
  // The state machine keeps the values that it started with.
  next.compactor.worker_lease = running.compactor.worker_lease;
  next.compactor.failed_threshold = running.compactor.failed_threshold;
  next.compactor.naming = running.compactor.naming;
  next.compactor.pool_timeout = running.compactor.pool_timeout;
  next.cleaner.retry_max = running.cleaner.retry_max;
  for (const Setting& setting : SettingTable()) {
    if (setting.show(next) != setting.show(running)) reload.applied.push_back(setting.key);
    const bool differs = setting.key == "store.url"  // which is shown without its password
                             ? next.store.url != configured.store.url
                             : setting.show(next) != setting.show(configured);
    if (differs) reload.need_restart.push_back(setting.key);
  }
  return reload;
}

}  // namespace skep::daemon
