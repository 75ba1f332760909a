#include "server/daemon/run.h"

#include <cstdio>

#include <fmt/format.h>

#include "server/daemon/config/command_line.h"
#include "server/daemon/config/config.h"
#include "server/daemon/config/config_check.h"
#include "server/daemon/local/local_directory.h"
#include "server/daemon/local/local_process.h"
#include "server/daemon/logging.h"
#include "server/daemon/process/metastore_process.h"
#include "server/daemon/process/server_process.h"
#include "server/daemon/process/worker_process.h"
#include "server/daemon/restore.h"
#include "server/daemon/security.h"
#include "server/daemon/signals.h"
#include "server/daemon/store_options.h"
#include "proto/wire/release.h"
#include "storage/base/text.h"

namespace skep::daemon {
namespace {

int ReportProblems(const Config& config) {
  for (const std::string& problem : config.problems) std::fputs((problem + "\n").c_str(), stderr);
  std::fputs(
      "skepd: the configuration is invalid; correct the above and run skepd --check-config\n",
      stderr);
  return config.only_flags_are_wrong ? kExitUsage : kExitConfig;
}

}  // namespace

int Run(int argc, char** argv, DaemonHooks hooks) {
  const CommandLine line = ParseCommandLine(argc, argv);
  if (!line.message.empty()) {
    std::fputs(line.message.c_str(), line.exit_code == kExitOk ? stdout : stderr);
    return line.exit_code;
  }
  if (line.version) {
    std::fputs(fmt::format("skepd {}\n", kVersion).c_str(), stdout);
    return kExitOk;
  }
  if (line.print_default_config) {
    std::fputs(PrintDefaultConfig().c_str(), stdout);
    return kExitOk;
  }
  if (line.local_directory) return RunLocalProcess(*line.local_directory);
  Config config = LoadConfig(line, ProcessEnvironment());
  if (line.check_config && config.problems.empty()) {
    CheckFiles(&config);
    if (const absl::Status status = LoadSecurity(config.settings).status(); !status.ok())
      config.problems.push_back(MessageOf(status));
  }
  if (!config.problems.empty()) return ReportProblems(config);
  if (!line.print_config.empty()) {
    std::fputs(PrintConfig(config, line.print_config).c_str(), stdout);
    return kExitOk;
  }
  if (const absl::Status own = CheckNotOriginalsSettings(line.config, config.settings); !own.ok()) {
    std::fputs(fmt::format("skepd: {}\n", MessageOf(own)).c_str(), stderr);
    return kExitConfig;
  }
  if (line.check_config) {
    std::fputs("skepd: the configuration is valid\n", stdout);
    return kExitOk;
  }
  if (!line.check_store.empty()) {
    return CheckStoreFiles(
        config.settings,
        line.check_store == "deep" ? meta::CheckDepth::kDeep : meta::CheckDepth::kQuick);
  }
  if (line.restore) return RestoreStore(config.settings, *line.restore);
  if (!line.move_store.empty()) return MoveStore(config.settings, line.move_store);
  Signals::Block();
  if (const absl::Status status = ConfigureLog(config.settings.log); !status.ok()) {
    std::fputs(fmt::format("skepd: cannot start: {}\n", MessageOf(status)).c_str(), stderr);
    return kExitCannotCreate;
  }
  if (line.metastore) return RunMetastoreProcess(config.settings, line, hooks);
  if (!line.worker_server.empty()) {
    const absl::Status status =
        RunWorkerProcess(config.settings, line.worker_server, line.worker_name, hooks);
    if (status.ok()) return kExitOk;
    std::fputs(fmt::format("skepd: cannot start: {}\n", MessageOf(status)).c_str(), stderr);
    return kExitConfig;
  }
  if (!line.users_lock.empty()) StopWhenUnused(line.users_lock);
  return RunServerProcess(line, config, hooks);
}

}  // namespace skep::daemon
