// What is asked of a running daemon: to reload, to stop, and to show that it lives.

#include <algorithm>
#include <utility>

#include <absl/time/time.h>

#include "server/daemon/daemon.h"
#include "server/daemon/security.h"
#include "server/daemon/signals.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::daemon {
namespace {

absl::Duration Until(std::chrono::system_clock::time_point deadline) {
  return absl::FromChrono(deadline - std::chrono::system_clock::now());
}

}  // namespace

Daemon::~Daemon() { Stop(std::chrono::system_clock::now()); }

void Daemon::AskForReload(rpc::ReloadCall call) {
  if (facts_.draining) return;  // a call that is dropped gets SHUTTING_DOWN
  const absl::MutexLock lock(&reload_mutex_);
  reload_calls_.push_back(std::move(call));
  Signals::RaiseReload();
}

std::vector<rpc::ReloadCall> Daemon::TakeReloadCalls() {
  const absl::MutexLock lock(&reload_mutex_);
  return std::exchange(reload_calls_, {});
}

void Daemon::RecordReload(const std::string& changed,
                          const absl::StatusOr<std::vector<rpc::SettingFact>>& outcome) {
  server_->port().Post([this, changed, outcome] {
    facts_.reload_failed = !outcome.ok();
    if (outcome.ok()) facts_.settings = *outcome;
    guard_->Audit("Reload", changed, outcome.status());
  });
}

void Daemon::ReopenAuditLog() {
  absl::StatusOr<access::AuditLog> audit = access::AuditLog::Open(settings_.audit.target);
  if (!audit.ok())
    return Log(LogLevel::kError, "audit.reopen_failed", {{"error", MessageOf(audit.status())}});
  server_->port().Post(
      [this, audit = *std::move(audit)]() mutable { guard_->SetAuditLog(std::move(audit)); });
}

absl::Status Daemon::Reconfigure(const Settings& settings) {
  SKEP_ASSIGN_OR_RETURN(access::Policy policy, LoadSecurity(settings));
  SKEP_ASSIGN_OR_RETURN(access::AuditLog audit, access::AuditLog::Open(settings.audit.target));
  server_->port().Post([this, policy = std::move(policy), audit = std::move(audit)]() mutable {
    guard_->SetPolicy(std::move(policy));
    guard_->SetAuditLog(std::move(audit));
  });
  const std::string report = backend_.UnreviewedRestore();
  const bool restart = report != restore_report_ || settings.initiator != settings_.initiator ||
                       settings.compactor != settings_.compactor ||
                       settings.cleaner != settings_.cleaner || settings.scrub != settings_.scrub;
  if (restart) StopDuties(std::chrono::system_clock::now());
  settings_ = settings;
  trash_retention_ = settings.cleaner.trash_retention;
  restore_report_ = report;
  server_->port().Post(DescribeSettings());
  if (restart) StartDuties();
  return absl::OkStatus();
}

void Daemon::StopDuties(std::chrono::system_clock::time_point deadline) {
  if (duties_.empty()) return;
  absl::Notification& stopped = duties_stopped_.emplace_back();
  duties_.back()->Stop([&stopped] { stopped.Notify(); });
  if (!stopped.WaitForNotificationWithTimeout(Until(deadline) + absl::Seconds(4))) {
    Log(LogLevel::kWarn, "daemon.duty_hangs");
  }
}

void Daemon::Stop(std::chrono::system_clock::time_point deadline) {
  if (!serving_ || stopped_) return;
  stopped_ = true;
  trash_->Cancel();
  const MonoTime begin = clock_.MonoNow();
  // Clients wait for a successor from the drain on, so they need not wait for these too.
  if (term_ != nullptr) StopDuties(deadline);
  server_->port().Post([this] {
    facts_.draining = true;
    TakeReloadCalls();
    health_->SetServing(false);
    checker_->Stop();
  });
  server_->Drain();
  discovery_.reset();
  thrift_.reset();
  if (term_ == nullptr) StopDuties(deadline);
  if (term_ == nullptr) roots_.Flush(std::chrono::seconds(1));
  // An executor that stops drops its tasks, which would leave a pass unfinished.
  for (const absl::Notification& stopped : duties_stopped_) stopped.WaitForNotification();
  for (const auto& [name, executor] : executors_) executor->Stop();
  pool_->Stop();
  if (term_ != nullptr) {
    Resign();
    deadline =
        std::min(deadline, std::chrono::system_clock::now() + std::chrono::milliseconds(200));
  }
  monitor_.reset();
  uses_storage_ = false;
  server_->Stop(deadline);
  store_.reset();  // the rest stays for Hurry, which may come at any time
  const auto took = std::chrono::duration_cast<std::chrono::milliseconds>(clock_.MonoNow() - begin);
  Log(LogLevel::kInfo, "daemon.stopped", {{"took_ms", took.count()}});
}

void Daemon::Resign() {
  const absl::MutexLock lock(&successor_mutex_);
  if (term_ != nullptr && !std::exchange(resigned_, true)) term_->Resign(successor_);
}

void Daemon::Hurry() { server_->CancelCalls(); }

void Daemon::ProveLife() {
  server_->port().Run(
      [](state::State&, state::Now, state::Unit& unit) {
        // Changes nothing, but has to be written and synced.
        unit.Add(ForgetResolved{CommitSeq(0)});
      },
      [this](const absl::Status& status) {
        // A restart would not free the disk, and commits go on from the reserve.
        if (status.ok() || ReasonOf(status) == ErrorReason::kStoreFull) notifier_.Watchdog();
      });
}

void Daemon::DumpState() {
  server_->port().Run([this](state::State& state, state::Now now, state::Unit&) {
    const state::State::Totals totals = state.Summary(now);
    Log(LogLevel::kInfo,
        "daemon.state",
        {{"seq", totals.seq.value()},
         {"open_txns", totals.open_txns},
         {"tables", totals.tables},
         {"locks_held", totals.locks_held},
         {"locks_waiting", totals.locks_waiting},
         {"queued", totals.queued},
         {"working", totals.working},
         {"to_clean", totals.to_clean},
         {"in_flight", server_->in_flight()},
         {"units", server_->core().counts().units}});
  });
}

}  // namespace skep::daemon
