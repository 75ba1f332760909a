#include "server/daemon/process/server_process.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include <absl/synchronization/mutex.h>
#include <fmt/format.h>

#include "proto/wire/protobuf_log.h"
#include "proto/wire/release.h"
#include "server/daemon/config/config.h"
#include "server/daemon/config/reload.h"
#include "server/daemon/config/setting_table.h"
#include "server/daemon/config/setting_values.h"
#include "server/daemon/daemon.h"
#include "server/daemon/local/local_directory.h"
#include "server/daemon/logging.h"
#include "server/daemon/process/hung_stop.h"
#include "server/daemon/security.h"
#include "server/daemon/signals.h"
#include "server/daemon/store_options.h"
#include "server/daemon/unix_socket.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/remote/retry.h"

namespace skep::daemon {
namespace {

constexpr std::chrono::seconds kTick{1};
constexpr std::chrono::milliseconds kStandbyTick{50};
// How long a daemon that has stepped down waits for its storage before it has itself restarted.
constexpr std::chrono::seconds kStepDownGrace{30};

// Not a reason to refuse the start: what lies elsewhere is served, and it may be mounted later.
void WarnOfMissingRoots(const Settings& settings) {
  for (const std::string& root : settings.warehouse.roots) {
    if (fs::IsUri(root) || ::access(root.c_str(), X_OK) == 0) continue;
    const int error = errno;
    Log(LogLevel::kWarn,
        "warehouse.unreachable",
        {{"root", root}, {"error", std::generic_category().message(error)}});
  }
}

absl::Status Rejection(const std::string& problems) {
  return MakeError(
      ErrorReason::kInvalidRequest,
      "nothing has changed; correct the configuration on the server, and reload again:\n" +
          problems);
}

class ServerProcess {
 public:
  ServerProcess(const CommandLine& line, const Config& config, const DaemonHooks& hooks)
      : line_(line), settings_(config.settings), hooks_(hooks) {
    NoteSettings(config, PlanReload(settings_, settings_));
  }

  int Run() {
    if (const absl::Status status = ProtectPages(settings_); !status.ok())
      return Fail(status, kExitConfig);
    if (const absl::Status status = backend_->CheckNoRestorePending(); !status.ok())
      return Fail(status, kExitConfig);
    notifier_.Status("opening the store");
    Outcome outcome;
    while (!outcome) {
      const MonoTime begin = clock_.MonoNow();
      absl::StatusOr<std::unique_ptr<meta::MetaStore>> store = backend_->Open();
      if (store.ok()) {
        outcome = Serve(*std::move(store), begin);
      } else if (backend_->Failover() && ReasonOf(store.status()) == ErrorReason::kStoreBusy) {
        outcome = StandBy(store.status());
      } else {
        const bool unreachable =
            backend_->Failover() && ReasonOf(store.status()) == ErrorReason::kStorageUnreadable;
        outcome =
            Fail(store.status(), unreachable ? kExitUnavailable : ExitCodeOfStore(store.status()));
      }
    }
    return *outcome;
  }

 private:
  using Outcome = std::optional<ExitCode>;  // unset: the process goes on

  ExitCode Fail(const absl::Status& status, ExitCode code) const {
    if (started_) Log(LogLevel::kCritical, "daemon.failed", {{"error", MessageOf(status)}});
    fmt::print(stderr, "skepd: cannot {}: {}\n", started_ ? "go on" : "start", MessageOf(status));
    return code;
  }

  absl::Status ProtectPages(const Settings& settings) {
    SKEP_ASSIGN_OR_RETURN(access::Policy policy, LoadSecurity(settings));
    http_.SetCheck([this, policy = std::move(policy)](const loop::Peer& peer) {
      return policy.CheckMayView(peer, clock_.Now());
    });
    return absl::OkStatus();
  }

  Outcome StandBy(const absl::Status& why) {
    if (!std::exchange(standing_by_, true)) {
      const std::string& listen = settings_.monitor.listen;
      const absl::Status status = listen.empty() ? absl::OkStatus() : http_.Start(listen);
      if (!status.ok()) return Fail(status, kExitUnavailable);
      started_ = true;
      notifier_.Ready("standby");
      Log(LogLevel::kInfo, "daemon.standby", {{"reason", MessageOf(why)}});
    }
    notifier_.Watchdog();
    const Signal signal = Signals::Wait(kStandbyTick);
    if (signal == Signal::kReload) Reload(nullptr);
    if (signal == Signal::kReopenLog) ReopenLogFile();
    if (signal != Signal::kStop) return std::nullopt;
    Log(LogLevel::kInfo, "daemon.stopping");
    notifier_.Stopping();
    return kExitOk;
  }

  Outcome Serve(std::unique_ptr<meta::MetaStore> store, MonoTime begin) {
    standing_by_ = false;
    Daemon daemon(settings_,
                  {hooks_, *backend_, http_, start_time_, ReadLocalFacts(line_.users_lock), shown_},
                  std::move(store));
    const Daemon::StartResult started = daemon.Start();
    if (started.code != kExitOk) return Fail(started.status, started.code);
    started_ = true;
    const auto took =
        std::chrono::duration_cast<std::chrono::microseconds>(clock_.MonoNow() - begin);
    Log(LogLevel::kInfo,
        "daemon.ready",
        {{"endpoints", JoinText(daemon.endpoints(), ",")},
         {"took_ms", static_cast<double>(took.count()) / 1000}});
    const Signal signal = AwaitEnd(daemon);
    if (signal == Signal::kHandOver || (signal == Signal::kFatal && daemon.IsDeposed())) {
      const bool asked = signal == Signal::kHandOver;
      Log(asked ? LogLevel::kInfo : LogLevel::kWarn,
          asked ? "failover.handover" : "failover.deposed");
      return StopDaemon(daemon, std::chrono::seconds(1), std::nullopt);
    }
    notifier_.Stopping();
    if (signal == Signal::kFatal) {
      Log(LogLevel::kCritical, "daemon.store_outcome_unknown");
      return StopDaemon(daemon, std::chrono::seconds(1), kExitIo);
    }
    Log(LogLevel::kInfo, "daemon.stopping");
    return StopDaemon(daemon, settings_.server.drain_timeout, kExitOk);
  }

  // Stops in a thread of its own. This one hears a further signal, which ends the wait for calls
  // and makes a daemon that was to become a standby exit. Exits if storage hangs.
  Outcome StopDaemon(Daemon& daemon, std::chrono::milliseconds timeout, Outcome outcome) {
    std::atomic<bool> stopped{false};
    const std::jthread stopper([&] {
      fs::remote::HurryRetries(true);
      daemon.Stop(std::chrono::system_clock::now() + timeout);
      fs::remote::HurryRetries(false);  // it may serve again
      stopped = true;
    });
    MonoTime give_up = clock_.MonoNow() + timeout + kStorageGrace;
    while (!stopped) {
      if (Signals::Wait(std::chrono::milliseconds(20)) == Signal::kStop) {
        Log(LogLevel::kWarn, "daemon.hurry");
        daemon.Hurry();
        outcome = outcome.value_or(kExitOk);
        give_up = std::min<MonoTime>(give_up, clock_.MonoNow() + kStorageGrace);
      }
      if (!daemon.UsesStorage()) continue;
      notifier_.Watchdog();
      if (clock_.MonoNow() < give_up) continue;
      daemon.Resign();
      if (!outcome && clock_.MonoNow() < give_up + kStepDownGrace) continue;
      RemoveUnixSockets(settings_.server.listen);
      ExitWithoutWaiting(outcome.value_or(kExitUnavailable));
    }
    return outcome;
  }

  // Handles signals until one ends the serving.
  Signal AwaitEnd(Daemon& daemon) {
    const auto interval = Notifier::WatchdogInterval();
    MonoTime next_proof = clock_.MonoNow();
    for (;;) {
      if (interval && clock_.MonoNow() >= next_proof) {
        daemon.ProveLife();
        next_proof = clock_.MonoNow() + *interval;
      }
      const auto wait =
          interval ? std::min<std::chrono::nanoseconds>(kTick, next_proof - clock_.MonoNow())
                   : kTick;
      switch (const Signal signal = Signals::Wait(std::max(wait, std::chrono::nanoseconds(0)))) {
        case Signal::kReload:
          Reload(&daemon);
          break;
        case Signal::kReopenLog:
          ReopenLogFile();
          daemon.ReopenAuditLog();
          break;
        case Signal::kDumpState:
          daemon.DumpState();
          break;
        case Signal::kNone:
          break;
        case Signal::kFatal:
          // The previous term may have raised it.
          if (backend_->Failover() && !daemon.HasFailed()) break;
          [[fallthrough]];
        case Signal::kStop:
        case Signal::kHandOver:
          return signal;
      }
    }
  }

  // Before `settings_` become those of `reload`.
  void NoteSettings(const Config& config, const daemon::Reload& reload) {
    shown_.resize(SettingTable().size());
    for (size_t i = 0; i < shown_.size(); ++i) {
      const Setting& setting = SettingTable()[i];
      const auto show = [&](const Settings& settings) {
        return Printable(PartsWithoutPassword(setting.show(settings), '"'));
      };
      const bool waits = std::ranges::count(reload.need_restart, setting.key) > 0;
      shown_[i] = {setting.key,
                   show(reload.settings),
                   waits ? shown_[i].source : Printable(config.origin.at(setting.key)),
                   std::ranges::count(reload.applied, setting.key) > 0 ? show(settings_) : "",
                   waits ? show(config.settings) : ""};
    }
  }

  // A configuration with errors changes nothing. `daemon` is null on a standby.
  void Reload(Daemon* daemon) {
    std::vector<rpc::ReloadCall> calls;
    if (daemon != nullptr) calls = daemon->TakeReloadCalls();
    const auto record = [&](const std::string& changed, const absl::Status& status) {
      if (daemon == nullptr) return;
      absl::StatusOr<std::vector<rpc::SettingFact>> outcome = shown_;
      if (!status.ok()) outcome = status;
      daemon->RecordReload(changed, outcome);
      if (!status.ok()) outcome = Rejection(MessageOf(status));
      for (rpc::ReloadCall& call : calls) call(outcome);
    };
    const Config config = LoadConfig(line_, ProcessEnvironment(), /*is_reload=*/true);
    for (const std::string& problem : config.problems)
      Log(LogLevel::kError, "config.reload_failed", {{"error", problem}});
    if (!config.problems.empty())
      return record("", absl::InvalidArgumentError(JoinText(config.problems, "\n")));
    const auto reload = PlanReload(settings_, config.settings);
    const bool log_changed = reload.settings.log != settings_.log;
    absl::Status status = log_changed ? ConfigureLog(reload.settings.log) : absl::OkStatus();
    if (status.ok() && daemon != nullptr) status = daemon->Reconfigure(reload.settings);
    if (status.ok()) status = ProtectPages(reload.settings);
    if (!status.ok() && log_changed) ConfigureLog(settings_.log).IgnoreError();
    if (status.ok()) NoteSettings(config, reload);
    record(JoinText(reload.applied, ","), status);
    if (!status.ok())
      return Log(LogLevel::kError, "config.reload_failed", {{"error", MessageOf(status)}});
    settings_ = reload.settings;
    if (!reload.need_restart.empty())
      Log(LogLevel::kWarn, "config.needs_restart", {{"keys", JoinText(reload.need_restart, ",")}});
    Log(LogLevel::kInfo, "config.reloaded", {{"changed", JoinText(reload.applied, ",")}});
    if (const std::string& tokens = settings_.auth.token_file; !tokens.empty())
      Log(LogLevel::kInfo, "auth.tokens_reloaded", {{"path", tokens}});
  }

  const CommandLine& line_;
  Settings settings_;
  std::vector<rpc::SettingFact> shown_;  // of `settings_`, in the order of SettingTable
  const DaemonHooks& hooks_;
  SystemClock clock_;
  const Timestamp start_time_ = clock_.Now();
  const std::unique_ptr<meta::StoreBackend> backend_ = BackendOf(settings_, start_time_);
  monitor::HttpServer http_{[this](const monitor::PageRequest& request) {
    return InactivePage(request.page, kVersion, backend_->Failover(), clock_.Now());
  }};
  Notifier notifier_;
  bool started_ = false;
  bool standing_by_ = false;
};

}  // namespace

int RunServerProcess(const CommandLine& line, const Config& config, const DaemonHooks& hooks) {
  // A distribution's Abseil may follow the order of all locks, which costs a tenth of a call: gRPC
  // takes some thirty. What it would find, the tests under ThreadSanitizer find.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  wire::LogWhatProtobufSays();
  Log(LogLevel::kInfo,
      "daemon.start",
      {{"version", kVersion}, {"pid", static_cast<int64_t>(::getpid())}});
  WarnOfMissingRoots(config.settings);
  if (!config.settings.store.url.empty() && ::getpid() == 1) {
    Log(LogLevel::kWarn,
        "failover.no_init",
        {{"advice", "run skepd under an init process: the lease's timer cannot kill process 1"}});
  }
  ServerProcess process(line, config, hooks);
  const int code = process.Run();
  // One that waits for its storage still uses the backend.
  if (meta::ArchivingStore::AnyThreadIsRunning()) ExitWithoutWaiting(static_cast<ExitCode>(code));
  return code;
}

}  // namespace skep::daemon
