#pragma once

#include <functional>
#include <string>

#include "server/daemon/config/settings.h"
#include "server/daemon/hooks.h"
#include "server/duties/initiator_rules.h"
#include "server/duties/worker.h"

namespace skep::daemon {

std::string HostName();

// Options shared by the server's own workers and by `skepd worker`. The name is the host's.
duties::Worker::Options WorkerOptionsOf(const Settings& settings, const DaemonHooks& hooks);
// For a worker whose queue is in another process.
duties::Worker::Options RemoteWorkerOptionsOf(const Settings& settings, const DaemonHooks& hooks);

duties::InitiatorRules InitiatorRulesOf(const Settings& settings);

// Reports readiness, and waits for SIGTERM or SIGINT. Reopens the log on request meanwhile.
void ServeUntilStopped(const std::string& server, const std::function<void()>& reload = {});

// `skepd worker`: compacts for the server at `endpoint` until SIGTERM or SIGINT, then returns its
// running compactions to the queue. Keeps retrying while the server is unreachable. Fails only
// if the credentials named in the environment cannot be used.
absl::Status RunWorkerProcess(const Settings& settings,
                              const std::string& endpoint,
                              const std::string& name,
                              const DaemonHooks& hooks);

}  // namespace skep::daemon
