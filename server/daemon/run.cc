#include "server/daemon/run.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <thread>
#include <utility>

#include <absl/synchronization/mutex.h>
#include <fmt/format.h>
#include <grpc/support/log.h>

#include "proto/wire/protobuf_log.h"
#include "server/daemon/command_line.h"
#include "server/daemon/config.h"
#include "server/daemon/config_check.h"
#include "server/daemon/daemon.h"
#include "server/daemon/metastore_process.h"
#include "server/daemon/reload.h"
#include "server/daemon/restore.h"
#include "server/daemon/security.h"
#include "server/daemon/signals.h"
#include "server/daemon/store_options.h"
#include "server/daemon/version.h"
#include "server/daemon/worker_process.h"
#include "storage/base/log.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"

namespace skep::daemon {
namespace {

constexpr std::chrono::seconds kTick{1};

absl::Status ConfigureLog(const Settings::Log& log) {
  LogOptions options;
  const char* const names[] = {"trace", "debug", "info", "warn", "error", "critical"};
  for (int i = 0; i < 6; ++i) {
    if (log.level == names[i]) options.level = static_cast<LogLevel>(i);
  }
  options.format = log.format == "json" ? LogOptions::Format::kJson : LogOptions::Format::kText;
  if (log.target.starts_with('/')) options.file = log.target;
  // What gRPC says is of use when something is wrong only.
  gpr_set_log_verbosity(GPR_LOG_SEVERITY_ERROR);
  gpr_set_log_function([](gpr_log_func_args* args) {
    Log(LogLevel::kWarn, "grpc.message", {{"text", args->message}});
  });
  return Annotate(ConfigureLogging(options), "log.target");
}

int ReportProblems(const Config& config) {
  for (const std::string& problem : config.problems) std::fputs((problem + "\n").c_str(), stderr);
  std::fputs(
      "skepd: the configuration is invalid; correct the above and run skepd --check-config\n",
      stderr);
  return config.only_flags_are_wrong ? kExitUsage : kExitConfig;
}

// Stops in a thread of its own: this one hears a second signal, which ends the waiting.
void StopOnSignal(Daemon& daemon, std::chrono::milliseconds timeout) {
  std::atomic<bool> stopped{false};
  std::thread stopper([&] {
    daemon.Stop(std::chrono::system_clock::now() + timeout);
    stopped = true;
  });
  while (!stopped) {
    if (Signals::Wait(std::chrono::milliseconds(20)) == Signal::kStop) {
      Log(LogLevel::kWarn, "daemon.hurry");
      daemon.Hurry();
    }
  }
  stopper.join();
}

// A configuration with errors changes nothing.
void ReloadConfig(Daemon& daemon, const CommandLine& line) {
  const Config config = LoadConfig(line, ProcessEnvironment());
  for (const std::string& problem : config.problems)
    Log(LogLevel::kError, "config.reload_failed", {{"error", problem}});
  if (!config.problems.empty())
    return daemon.RecordReload("", absl::InvalidArgumentError(config.problems.front()));
  const Reload reload = PlanReload(daemon.settings(), config.settings);
  const bool log_changed = reload.settings.log != daemon.settings().log;
  absl::Status status = log_changed ? ConfigureLog(reload.settings.log) : absl::OkStatus();
  if (status.ok()) status = daemon.Reconfigure(reload.settings);
  if (!status.ok() && log_changed) ConfigureLog(daemon.settings().log).IgnoreError();
  daemon.RecordReload(JoinText(reload.applied, ","), status);
  if (!status.ok())
    return Log(LogLevel::kError, "config.reload_failed", {{"error", MessageOf(status)}});
  if (!reload.need_restart.empty())
    Log(LogLevel::kWarn, "config.needs_restart", {{"keys", JoinText(reload.need_restart, ",")}});
  Log(LogLevel::kInfo, "config.reloaded", {{"changed", JoinText(reload.applied, ",")}});
  if (const std::string& tokens = reload.settings.auth.token_file; !tokens.empty())
    Log(LogLevel::kInfo, "auth.tokens_reloaded", {{"path", tokens}});
}

// Until it is told to end.
int Serve(Daemon& daemon, const CommandLine& line) {
  const auto interval = Notifier::WatchdogInterval();
  SystemClock clock;
  MonoTime next_proof = clock.MonoNow();
  for (;;) {
    if (interval && clock.MonoNow() >= next_proof) {
      daemon.ProveLife();
      next_proof = clock.MonoNow() + *interval;
    }
    const auto wait =
        interval ? std::min<std::chrono::nanoseconds>(kTick, next_proof - clock.MonoNow()) : kTick;
    switch (Signals::Wait(std::max(wait, std::chrono::nanoseconds(0)))) {
      case Signal::kStop:
        Log(LogLevel::kInfo, "daemon.stopping");
        StopOnSignal(daemon, daemon.settings().server.drain_timeout);
        return kExitOk;
      case Signal::kReload:
        ReloadConfig(daemon, line);
        break;
      case Signal::kReopenLog:
        ReopenLogFile();
        daemon.ReopenAuditLog();
        break;
      case Signal::kDumpState:
        daemon.DumpState();
        break;
      case Signal::kFatal:
        Log(LogLevel::kCritical, "daemon.store_outcome_unknown");
        daemon.Stop(std::chrono::system_clock::now() + std::chrono::seconds(1));
        return kExitIo;
      case Signal::kNone:
        break;
    }
  }
}

// Not a reason to refuse the start: what lies elsewhere is served, and it may be mounted later.
void WarnOfMissingRoots(const Settings& settings) {
  for (const std::string& root : settings.warehouse.roots) {
    if (fs::IsUri(root) || ::access(root.c_str(), X_OK) == 0) continue;
    const int error = errno;
    Log(LogLevel::kWarn,
        "warehouse.unreachable",
        {{"root", root}, {"error", std::strerror(error)}});
  }
}

int RunDaemon(const CommandLine& line, const Settings& settings, DaemonHooks hooks) {
  // A distribution's Abseil may follow the order of all locks, which costs a tenth of a call: gRPC
  // takes some thirty. What it would find, the tests under ThreadSanitizer find.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  wire::LogWhatProtobufSays();
  SystemClock clock;
  const MonoTime begin = clock.MonoNow();
  Log(LogLevel::kInfo,
      "daemon.start",
      {{"version", kVersion}, {"pid", static_cast<int64_t>(::getpid())}});
  WarnOfMissingRoots(settings);
  Daemon daemon(settings, std::move(hooks));
  daemon.OnFatal(&Signals::RaiseFatal);
  const Daemon::StartResult started = daemon.Start();
  if (started.code != kExitOk) {
    std::fputs(fmt::format("skepd: cannot start: {}\n", MessageOf(started.status)).c_str(), stderr);
    return started.code;
  }
  const auto took = std::chrono::duration_cast<std::chrono::microseconds>(clock.MonoNow() - begin);
  Log(LogLevel::kInfo,
      "daemon.ready",
      {{"endpoints", JoinText(daemon.endpoints(), ",")},
       {"took_ms", static_cast<double>(took.count()) / 1000}});
  return Serve(daemon, line);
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
  Signals::Block();
  if (const absl::Status status = ConfigureLog(config.settings.log); !status.ok()) {
    std::fputs(fmt::format("skepd: cannot start: {}\n", MessageOf(status)).c_str(), stderr);
    return kExitCannotCreate;
  }
  if (line.metastore) {
    return RunMetastoreProcess(config.settings, *line.metastore, line.worker_name, hooks);
  }
  if (!line.worker_server.empty()) {
    const absl::Status status =
        RunWorkerProcess(config.settings, line.worker_server, line.worker_name, hooks);
    if (status.ok()) return kExitOk;
    std::fputs(fmt::format("skepd: cannot start: {}\n", MessageOf(status)).c_str(), stderr);
    return kExitConfig;
  }
  return RunDaemon(line, config.settings, std::move(hooks));
}

}  // namespace skep::daemon
