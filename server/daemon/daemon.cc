#include "server/daemon/daemon.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include <absl/time/time.h>

#include "server/daemon/process/worker_process.h"
#include "server/daemon/security.h"
#include "server/daemon/setting_table.h"
#include "server/daemon/setting_values.h"
#include "server/daemon/signals.h"
#include "server/daemon/store_options.h"
#include "server/daemon/unix_socket.h"
#include "server/daemon/version.h"
#include "server/duties/table_move.h"
#include "server/engine/engine_service.h"
#include "server/rpc/check_gate.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"

namespace skep::daemon {
namespace {

// The state's rules from the configuration.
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
  options.serves_trino = !settings.thrift.listen.empty();
  options.pool_timeout = settings.compactor.pool_timeout;
  if (!settings.thrift.listen.empty())
    options.notifications = {settings.notifications.retention, settings.notifications.max_size};
  options.attachment_named_by = thrift::DescriptorNamedBy;
  return options;
}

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
  options.transport.identify_unix_peers = settings.auth.enabled;
  return options;
}

std::chrono::milliseconds SweepInterval(const Settings& settings) {
  return std::min<std::chrono::milliseconds>(settings.cleaner.interval, std::chrono::seconds(5));
}

absl::Duration Until(std::chrono::system_clock::time_point deadline) {
  return absl::FromChrono(deadline - std::chrono::system_clock::now());
}

}  // namespace

Daemon::Daemon(const Settings& settings,
               const Process& process,
               std::unique_ptr<meta::MetaStore> store)
    : settings_(settings),
      hooks_(process.hooks),
      backend_(process.backend),
      http_(process.http),
      store_(std::make_unique<meta::ArchivingStore>(
          std::move(store),
          backend_,
          meta::ArchivingStore::Options{settings.store.path,
                                        std::make_shared<fs::UriFileSystem>(),
                                        std::make_shared<SystemClock>()})),
      unchecked_fs_(term_ != nullptr ? leased_fs_.emplace(confined_fs_, term_->lease())
                                     : static_cast<fs::FileSystem&>(confined_fs_)) {
  facts_.version = kVersion;
  facts_.start_time = process.start_time;
  facts_.store_path = term_ != nullptr ? WithoutPassword(settings.store.url) : settings.store.path;
  facts_.store_id = store_->id();
  facts_.warehouse_roots = settings.warehouse.roots;
  facts_.txn_timeout = settings.txn.timeout;
}

Daemon::~Daemon() { Stop(std::chrono::system_clock::now()); }

Daemon::StartResult Daemon::Start() {
  StartResult result;
  for (const auto step : {&Daemon::OpenGuard,
                          &Daemon::OpenLoop,
                          &Daemon::Serve,
                          &Daemon::StartMonitor,
                          &Daemon::StartThrift}) {
    result.code = (this->*step)(&result.status);
    if (result.code != kExitOk) return result;
  }
  StartDuties();
  trash_->Start();
  if (term_ != nullptr) KeepPublishingSuspendedTables(ExecutorFor("failover"));
  server_->port().Post([this] { health_->SetServing(true); });
  notifier_.Ready("serving on " + JoinText(server_->endpoints(), ", "));
  return result;
}

ExitCode Daemon::OpenGuard(absl::Status* status) {
  absl::StatusOr<std::optional<access::Policy>> policy = LoadSecurity(settings_);
  *status = policy.status();
  if (!policy.ok()) return kExitConfig;
  absl::StatusOr<access::AuditLog> audit = access::AuditLog::Open(settings_.audit.target);
  *status = audit.status();
  if (!audit.ok()) return ExitCodeOfStore(*status);
  guard_ = std::make_unique<access::Guard>(*std::move(policy), *std::move(audit), clock_);
  return kExitOk;
}

void Daemon::Wrap(loop::Method& method) {
  rpc::WaitForChecks(*checker_, method);
  guard_->Protect(method);
  if (!settings_.monitor.listen.empty()) call_meter_.Measure(method);
}

std::vector<loop::Service> Daemon::Wrapped(std::vector<loop::Service> services) {
  for (loop::Service& service : services) {
    for (loop::Method& method : service.methods) Wrap(method);
  }
  return services;
}

ExitCode Daemon::OpenLoop(absl::Status* status) {
  notifier_.Status("loading the state");
  meta::MetaStore* store = store_.get();
  if (hooks_.wrap_store) {
    wrapped_store_ = hooks_.wrap_store(*store_);
    store = wrapped_store_.get();
  }
  loop::LoopServer::Options options = LoopOptions(settings_);
  options.core.state.trash_retention = [this] { return trash_retention_.load(); };
  options.transport.admit_stream = std::bind_front(&access::Guard::AdmitStream, guard_.get());
  absl::StatusOr<std::unique_ptr<loop::LoopServer>> server =
      loop::LoopServer::Open(options, *store, clock_);
  if (!server.ok()) {
    *status = server.status();
    return kExitIo;
  }
  server_ = *std::move(server);
  server_->OnFatal([this] {
    failed_ = true;
    Signals::RaiseFatal();
  });
  server_->core().OnEvents([this](const auto& events) { activity_.Record(events); });
  port_ = std::make_unique<LoopCommandPort>(*server_);
  // A store without tables has none to check.
  const int threads =
      server_->core().state().files().SweepTargets().empty() ? 0 : duties::ParallelLister::kThreads;
  checker_ = std::make_unique<duties::TableChecker>(
      duties::TableChecker::Options(), *port_, ExecutorFor("checker", threads), fs_);
  // The loop's thread has not started yet, so this command runs here and may do I/O.
  server_->core().RunOwned(loop::MakeCommand(std::bind_front(&Daemon::RecoverAtStart, this),
                                             [](const absl::Status&) {}));
  return kExitOk;
}

void Daemon::RecoverAtStart(state::State& state, state::Now now, state::Unit& unit) {
  const meta::Term::Predecessor before =
      term_ != nullptr ? term_->predecessor() : meta::Term::Predecessor();
  const bool restored = !backend_.UnreviewedRestore().empty();
  for (const std::string& note : state.trash().HoldDeletionsAfterUpgrade(restored, now, unit))
    Log(LogLevel::kWarn, "retention.held", {{"note", note}});
  roots_.Load(state, facts_.store_id);
  duties::FinishMovesAtStart(fs_, state, unit);
  checker_->SuspendTables(state, before.suspended);
  if (before.name.empty()) return;
  const auto was_its_own = [prefix = before.name + "-"](const std::string& worker) {
    return worker.starts_with(prefix) && ParseInt64(worker.substr(prefix.size())).has_value();
  };
  duties::ReleaseClaims(state, was_its_own, now, unit).IgnoreError();  // or else they expire
}

void Daemon::KeepPublishingSuspendedTables(Executor& executor) {
  server_->port().Run(
      [this](state::State& state, state::Now, state::Unit&) {
        std::vector<TableId> suspended;
        for (const state::SweepTarget& table : state.files().SweepTargets()) {
          if (table.suspended_at) suspended.push_back(table.id);
        }
        term_->SetSuspendedTables(suspended);
      },
      [](const absl::Status&) {});
  executor.PostAt(clock_.MonoNow() + std::chrono::seconds(5),
                  [this, &executor] { KeepPublishingSuspendedTables(executor); });
}

ExitCode Daemon::Serve(absl::Status* status) {
  WarnOfOpenEndpoints(settings_);
  *status = PrepareUnixSockets(settings_.server.listen);
  if (!status->ok()) {
    return ReasonOf(*status) == ErrorReason::kStorageUnwritable ? ExitCodeOfStore(*status)
                                                                : kExitUnavailable;
  }
  pool_ = std::make_unique<ThreadExecutor>("skep-pool", 2, clock_);
  desk_ = std::make_unique<duties::DirectoryDesk>(
      Rules(),
      duties::DutiesAtWork{settings_.cleaner.enabled, settings_.compactor.workers > 0},
      *port_,
      *pool_,
      clock_,
      fs_);
  const duties::TrashKeeper::Options trash{
      SweepInterval(settings_), settings_.warehouse.roots, !settings_.monitor.listen.empty()};
  trash_ =
      std::make_unique<duties::TrashKeeper>(trash, *port_, ExecutorFor("cleaner"), clock_, fs_);
  restore_report_ = backend_.UnreviewedRestore();
  DescribeSettings()();
  const auto hand_over = [this](const std::string& successor) {
    const absl::MutexLock lock(&successor_mutex_);
    successor_ = successor;
    Signals::RaiseHandOver();
  };
  dependencies_ = std::make_unique<rpc::Dependencies>(
      rpc::Dependencies{server_->port(), *pool_, fs_, *desk_, facts_, &backend_, hand_over});
  dependencies_->reach_of =
      std::bind_front(&access::Guard::ReachOf, guard_.get(), settings_.warehouse.roots);
  dependencies_->archive = store_.get();
  dependencies_->roots = &roots_;
  dependencies_->trash = trash_.get();
  dependencies_->overview = [this](const state::State& state, state::Now now) {
    return monitor::ReadOverview(state, now, MonitorFacts());
  };
  std::vector<loop::Service> services = rpc::MakeServices(*dependencies_);
  queue_ = std::make_unique<duties::LocalQueue>(*port_);
  services.push_back(rpc::MakeWorkerService(*queue_, server_->port()));
  services.push_back(
      rpc::MakeEngineService(*dependencies_, ExecutorFor("scans", 4), ExecutorFor("writes", 4)));
  std::vector<std::string> names;
  for (const loop::Service& service : services) names.push_back(service.name);
  names.push_back(rpc::kSessionServiceName);
  names.push_back(rpc::kEventServiceName);
  health_ = std::make_unique<rpc::HealthService>(names);
  names.push_back("grpc.health.v1.Health");
  reflection_ = std::make_unique<rpc::ReflectionService>(names);
  std::vector<std::unique_ptr<loop::StreamService>> streams;
  streams.push_back(health_->MakeStreams());
  streams.push_back(reflection_->MakeStreams());
  loop::Sessions::Options sessions;
  sessions.lease = LoopOptions(settings_).core.state.txn_timeout;
  sessions_ = std::make_unique<rpc::SessionService>(sessions,
                                                    rpc::MakeServices(*dependencies_),
                                                    server_->core(),
                                                    std::bind_front(&Daemon::Wrap, this));
  streams.push_back(sessions_->MakeStreams());
  rpc::EventService::Options events;
  events.log = {settings_.events.max_events, settings_.events.max_memory};
  events_ = std::make_unique<rpc::EventService>(events, server_->core());
  streams.push_back(events_->MakeStreams());
  lock_watch_ = std::make_unique<rpc::LockWatch>(server_->core());
  streams.push_back(lock_watch_->MakeStreams());
  thrift_backend_ =
      std::make_unique<thrift::Backend>(Wrapped(rpc::MakeServices(*dependencies_)),
                                        server_->core(),
                                        *checker_,
                                        std::bind_front(&access::Guard::CheckRole, guard_.get()),
                                        std::bind_front(&access::Guard::AuditCall, guard_.get()));
  *status = server_->Start(Wrapped(std::move(services)), std::move(streams));
  if (!status->ok()) return kExitUnavailable;
  serving_ = true;
  roots_.Start(
      *port_, [this](const std::string& name) -> Executor& { return ExecutorFor(name); }, clock_);
  server_->port().Post([this, endpoints = server_->endpoints()] { facts_.endpoints = endpoints; });
  if (!settings_.tls.cert_file.empty())
    WatchCertificate(TlsFilesOf(settings_), true, ExecutorFor("tls"));
  *status = OpenUnixSockets(settings_.server.listen, settings_.auth.enabled ? 0666 : 0660);
  return status->ok() ? kExitOk : ExitCodeOfStore(*status);
}

void Daemon::WatchCertificate(const wire::TlsFiles& files, bool was_valid, Executor& executor) {
  const absl::Status status = wire::CheckTlsFiles(files);
  const bool valid = status.ok();
  if (was_valid && !valid)
    Log(LogLevel::kError, "tls.files_invalid", {{"error", MessageOf(status)}});
  // Files that cannot be used raise the same alert as an expired certificate.
  const Timestamp expiry =
      valid ? wire::CertificateExpiry(files.cert).value_or(Timestamp()) : Timestamp();
  server_->port().Post([this, expiry] { facts_.certificate_expiry = expiry; });
  executor.PostAt(clock_.MonoNow() + std::chrono::seconds(2),
                  [this, files, valid, &executor] { WatchCertificate(files, valid, executor); });
}

monitor::DaemonFacts Daemon::MonitorFacts() const {
  loop::BatchCore& core = server_->core();
  return {.version = facts_.version,
          .start_time = facts_.start_time,
          .archive = store_->status(),
          .draining = facts_.draining,
          .store_full = !core.HasRoom(),
          .restore_report = facts_.restore_report,
          .reload_failed = facts_.reload_failed,
          .calls_in_flight = server_->in_flight(),
          .write_batches = core.counts().units,
          .failed_write_batches = core.counts().failed_units,
          .activity = activity_,
          .calls = call_meter_.counts(),
          .certificate_expiry = facts_.certificate_expiry,
          .failover = backend_.Failover(),
          .warehouse_roots = facts_.warehouse_roots,
          .roots = roots_.Statuses(),
          .store_path = facts_.store_path,
          .store_space = fs::SpaceAt(facts_.store_path),
          .store_backlog = core.StoreLag().cause,
          .cleaner = facts_.cleaner,
          .workers = facts_.workers,
          .scrub = scrub_progress_,
          .max_replica_lag = max_replica_lag_};
}

ExitCode Daemon::StartMonitor(absl::Status* status) {
  const std::string& listen = settings_.monitor.listen;
  if (listen.empty()) return kExitOk;
  const monitor::AdminServer::Options options{
      settings_.monitor.interval, [this] { return MonitorFacts(); }, *trash_};
  monitor_ = std::make_unique<monitor::AdminServer>(options, http_, *port_, fs_, clock_);
  *status = http_.Start(listen);
  return status->ok() ? kExitOk : kExitUnavailable;
}

ExitCode Daemon::StartThrift(absl::Status* status) {
  thrift_ = std::make_unique<thrift::ThriftServer>(
      thrift::ThriftServer::Options{
          .listen = ThriftAddress(settings_.thrift.listen),
          .max_connections = settings_.thrift.max_connections,
          .max_message = settings_.thrift.max_message,
          .keytab = settings_.thrift.keytab,
          .tls = TlsFilesOf(settings_),
          .require_client_certificate = settings_.tls.client_auth == "require"},
      thrift::Environment{fs_,
                          clock_,
                          settings_.warehouse.roots,
                          settings_.txn.timeout,
                          settings_.thrift.max_copy,
                          dependencies_->reach_of,
                          {settings_.delegation.proxies,
                           settings_.delegation.renew_interval,
                           settings_.delegation.max_lifetime,
                           {fs::ParentPath(settings_.store.path), BackupDirectoryOf(settings_)}},
                          settings_.notifications.format == "gzip", settings_.thrift.catalog_aliases},
      *thrift_backend_);
  if (settings_.discovery.interval.count() > 0)
    discovery_ = std::make_unique<thrift::PartitionManager>(
        *thrift_backend_, thrift_->environment(), thrift_->shared(), settings_.discovery.interval);
  if (settings_.thrift.listen.empty()) return kExitOk;
  const absl::StatusOr<std::string> address = thrift_->Start();
  *status = address.status();
  if (!address.ok()) return absl::IsUnavailable(*status) ? kExitUnavailable : kExitConfig;
  for (const std::string& root : settings_.warehouse.roots) {
    if (!fs::IsObjectStore(root) || root.starts_with("s3a:")) continue;
    Log(LogLevel::kWarn, "thrift.root_scheme", {{"root", root},
       {"advice", "Apache Hadoop opens only s3a://; spell a new root so, or give Hive and Spark fs." + root.substr(0, root.find(':')) + ".impl=org.apache.hadoop.fs.s3a.S3AFileSystem"}});
  }
  Log(LogLevel::kInfo, "thrift.ready", {{"uri", "thrift://" + *address}});
  return kExitOk;
}

duties::InitiatorRules Daemon::Rules() const {
  duties::InitiatorRules rules = InitiatorRulesOf(settings_);
  rules.serves_trino = !settings_.thrift.listen.empty();
  return rules;
}

Executor& Daemon::ExecutorFor(const std::string& name, int threads) {
  std::unique_ptr<ThreadExecutor>& executor = executors_[name];
  if (!executor) executor = std::make_unique<ThreadExecutor>("skep-" + name, threads, clock_);
  return *executor;
}

void Daemon::StartDuties() {
  duties::Duties::Options options;
  options.initiator->interval = settings_.initiator.interval;
  options.initiator->rules = Rules();
  if (!settings_.initiator.enabled || !restore_report_.empty()) options.initiator.reset();
  options.cleaner->interval = settings_.cleaner.interval;
  options.cleaner->retry = settings_.cleaner.retry_base;
  options.cleaner->max_retry = 16 * settings_.cleaner.retry_base;
  options.cleaner->use_trash = settings_.cleaner.trash_retention.count() > 0;
  if (!settings_.cleaner.enabled || !restore_report_.empty()) options.cleaner.reset();
  options.sweeper = {.interval = SweepInterval(settings_),
                     .clean = options.cleaner.has_value(),
                     .trash_retention = settings_.cleaner.trash_retention,
                     .aborted_retention = settings_.cleaner.aborted_retention};
  const auto note_scrub = [this](std::optional<duties::ScrubProgress> progress) {
    server_->port().Post([this, progress] { scrub_progress_ = progress; });
  };
  note_scrub(std::nullopt);
  if (settings_.scrub.enabled && restore_report_.empty()) {
    options.scrubber = {settings_.scrub.interval, settings_.scrub.rate, note_scrub};
  }
  options.warehouse_roots = settings_.warehouse.roots;
  options.worker = WorkerOptionsOf(settings_, hooks_);
  if (const auto failover = backend_.Failover()) options.worker.name = failover->name;
  options.workers = static_cast<int>(settings_.compactor.workers);
  if (options.cleaner && hooks_.before_removal) {
    options.cleaner->before_removal = [this](const auto&) { hooks_.before_removal(); };
  }
  duties_.push_back(std::make_unique<duties::Duties>(
      options,
      *port_,
      [this](const std::string& name) -> Executor& { return ExecutorFor(name); },
      clock_,
      fs_));
  duties_.back()->Start();
}

std::function<void()> Daemon::DescribeSettings() {
  const std::string report = restore_report_;
  if (!report.empty()) {
    Log(LogLevel::kWarn,
        "restore.unreviewed",
        {{"report", report},
         {"advice",
          "the initiator and the cleaner are off until this file is removed and skepd is "
          "reloaded"}});
  }
  const bool cleaner = settings_.cleaner.enabled && restore_report_.empty();
  desk_->Configure(Rules(), {cleaner, settings_.compactor.workers > 0});
  trash_->AllowDeletion(cleaner);
  store_->Configure(BackupDirectoryOf(settings_), settings_.backup.keep);
  return [this, settings = settings_, report, cleaner] {
    facts_.initiator = settings.initiator.enabled && report.empty();
    facts_.workers = settings.compactor.workers;
    facts_.cleaner = cleaner;
    facts_.restore_report = report;
  };
}

void Daemon::RecordReload(const std::string& changed, const absl::Status& outcome) {
  server_->port().Post([this, changed, outcome] {
    facts_.reload_failed = !outcome.ok();
    guard_->Audit("Reload", changed, outcome);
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
  SKEP_ASSIGN_OR_RETURN(std::optional<access::Policy> policy, LoadSecurity(settings));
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
  RemoveUnixSockets(settings_.server.listen);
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
  server_->port().Run(
      [this](state::State& state, state::Now now, state::Unit&) {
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
      },
      [](const absl::Status&) {});
}

}  // namespace skep::daemon
