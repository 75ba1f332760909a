#pragma once

// The options of the daemon's parts, from the settings.

#include <chrono>

#include "server/daemon/config/settings.h"
#include "server/duties/duties.h"
#include "server/loop/loop_server.h"
#include "server/thrift/thrift_server.h"

namespace skep::daemon {

loop::LoopServer::Options LoopOptions(const Settings& settings);
std::chrono::milliseconds SweepInterval(const Settings& settings);
duties::InitiatorRules ServerRulesOf(const Settings& settings);
// Of the initiator, the cleaner and the sweeper. `restored` is set until a restore is reviewed.
duties::Duties::Options DutyOptionsOf(const Settings& settings, bool restored);
thrift::ThriftServer::Options ThriftOptionsOf(const Settings& settings);
thrift::Environment ThriftEnvironmentOf(const Settings& settings,
                                        fs::FileSystem& fs,
                                        Clock& clock,
                                        const loop::ReachOf& reach_of);

}  // namespace skep::daemon
