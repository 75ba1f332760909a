#include "server/daemon/daemon.h"

#include <unistd.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "proto/wire/release.h"
#include "server/daemon/config/setting_table.h"
#include "server/daemon/config/setting_values.h"
#include "server/daemon/part_options.h"
#include "server/daemon/process/worker_process.h"
#include "server/daemon/security.h"
#include "server/daemon/signals.h"
#include "server/daemon/store_options.h"
#include "server/daemon/unix_socket.h"
#include "server/duties/table_move.h"
#include "server/engine/engine_service.h"
#include "server/rpc/check_gate.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/remote/hdfs/mount_table.h"
#include "storage/remote/key_scan.h"

namespace skep::daemon {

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
  facts_.local = process.local;
  facts_.settings = process.settings;
  facts_.warehouse_roots = settings.warehouse.roots;
  facts_.txn_timeout = settings.txn.timeout;
  facts_.max_replica_lag = settings.monitor.max_replica_lag;
  facts_.has_max_replica_lag = settings.monitor.has_max_replica_lag;
}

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
  absl::StatusOr<access::Policy> policy = LoadSecurity(settings_);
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
  options.core.state.pools = pools_;
  options.core.state.trash_retention = [this] { return trash_retention_.load(); };
  // A configuration that cannot be read is reported when HDFS is used.
  auto views = fs::remote::ReadMountTables(
      fs::remote::ReadHadoopConfig().value_or(fs::remote::HadoopConfig()));
  if (!views.empty())
    options.core.state.aliases_of = std::bind_front(fs::remote::OtherSpellings, std::move(views));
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
  duties::TableChecker::Options checks{.scan_keys = fs::remote::ScanKeys};
  if (backend_.UnreviewedRestore().empty()) {
    checks.is_store_current = [this](const std::string& location) {
      duties::RootIdentity* const root = roots_.Find(location);
      return root != nullptr && root->WasAsStored();
    };
  }
  checker_ = std::make_unique<duties::TableChecker>(
      checks, *port_, ExecutorFor("checker", duties::ParallelLister::kThreads), fs_);
  // The loop's thread has not started yet, so this command runs here and may do I/O.
  server_->core().RunOwned(loop::MakeCommand(std::bind_front(&Daemon::RecoverAtStart, this),
                                             std::bind_front(&Daemon::RequireUpgradeStored, this)));
  return kExitOk;
}

void Daemon::RecoverAtStart(state::State& state, state::Now now, state::Unit& unit) {
  const meta::Term::Predecessor before =
      term_ != nullptr ? term_->predecessor() : meta::Term::Predecessor();
  const bool restored = !backend_.UnreviewedRestore().empty();
  for (const std::string& note : state.Upgrade(restored, now, unit))
    Log(LogLevel::kWarn, "retention.held", {{"note", note}});
  upgraded_ = !unit.empty();
  roots_.Load(state, facts_.store_id);
  duties::FinishMovesAtStart(fs_, state, unit);
  duties::TableChecker::SuspendTables(state, before.suspended);
  if (before.name.empty()) return;
  const auto was_its_own = [prefix = before.name + "-"](const std::string& worker) {
    return worker.starts_with(prefix) && ParseInt64(worker.substr(prefix.size())).has_value();
  };
  duties::ReleaseClaims(state, was_its_own, now, unit).IgnoreError();  // or else they expire
}

// After a failed write the state is loaded again, in the form of the earlier release.
void Daemon::RequireUpgradeStored(const absl::Status& stored) {
  if (stored.ok() || !upgraded_) return;
  Log(LogLevel::kError, "store.upgrade_failed", {{"error", MessageOf(stored)}});
  failed_ = true;
  Signals::RaiseFatal();
}

void Daemon::KeepPublishingSuspendedTables(Executor& executor) {
  server_->port().Run([this](state::State& state, state::Now, state::Unit&) {
    std::vector<TableId> suspended;
    for (const state::SweepTarget& table : state.files().SweepTargets()) {
      if (table.suspended_at) suspended.push_back(table.id);
    }
    term_->SetSuspendedTables(suspended);
  });
  executor.PostAt(clock_.MonoNow() + std::chrono::seconds(5),
                  [this, &executor] { KeepPublishingSuspendedTables(executor); });
}

ExitCode Daemon::Serve(absl::Status* status) {
  *status = PrepareUnixSockets(settings_.server.listen);
  if (!status->ok()) {
    return ReasonOf(*status) == ErrorReason::kStorageUnwritable ? ExitCodeOfStore(*status)
                                                                : kExitUnavailable;
  }
  pool_ = std::make_unique<ThreadExecutor>("skep-pool", 2, clock_);
  desk_ = std::make_unique<duties::DirectoryDesk>(
      ServerRulesOf(settings_),
      duties::DutiesAtWork{settings_.cleaner.enabled, settings_.compactor.workers > 0, pools_},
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
  dependencies_->user_of = std::bind_front(&access::Guard::UserOf, guard_.get());
  dependencies_->reload = std::bind_front(&Daemon::AskForReload, this);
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
                                        std::bind_front(&access::Guard::Authenticate, guard_.get()),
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
          .host = HostName(),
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
          .max_replica_lag = facts_.max_replica_lag,
          .has_max_replica_lag = facts_.has_max_replica_lag,
          .pools = pools_};
}

ExitCode Daemon::StartMonitor(absl::Status* status) {
  const std::string& listen = settings_.monitor.listen;
  if (listen.empty()) return kExitOk;
  const monitor::AdminServer::Options options{settings_.monitor.interval,
                                              [this] { return MonitorFacts(); },
                                              *trash_,
                                              [this] { return desk_->rules(); }};
  monitor_ = std::make_unique<monitor::AdminServer>(options, http_, *port_, clock_);
  *status = http_.Start(listen);
  return status->ok() ? kExitOk : kExitUnavailable;
}

ExitCode Daemon::StartThrift(absl::Status* status) {
  thrift_ = std::make_unique<thrift::ThriftServer>(
      ThriftOptionsOf(settings_),
      ThriftEnvironmentOf(settings_, fs_, clock_, dependencies_->reach_of),
      *thrift_backend_);
  if (settings_.discovery.interval.count() > 0)
    discovery_ = std::make_unique<thrift::PartitionManager>(
        *thrift_backend_, thrift_->environment(), thrift_->shared(), settings_.discovery.interval);
  if (settings_.thrift.listen.empty()) return kExitOk;
  const absl::StatusOr<std::string> address = thrift_->Start();
  *status = address.status();
  if (!address.ok()) return absl::IsUnavailable(*status) ? kExitUnavailable : kExitConfig;
  for (const std::string& root : settings_.warehouse.roots) {
    if (!fs::IsOnS3(root) || root.starts_with("s3a:")) continue;
    Log(LogLevel::kWarn,
        "thrift.root_scheme",
        {{"root", root},
         {"advice",
          "Apache Hadoop opens only s3a://; spell a new root so, or give Hive and Spark fs." +
              root.substr(0, root.find(':')) + ".impl=org.apache.hadoop.fs.s3a.S3AFileSystem"}});
  }
  const std::string uri = "thrift://" + *address;
  server_->port().Post([this, uri] { facts_.thrift_uri = uri; });
  Log(LogLevel::kInfo, "thrift.ready", {{"uri", uri}});
  return kExitOk;
}

Executor& Daemon::ExecutorFor(const std::string& name, int threads) {
  std::unique_ptr<ThreadExecutor>& executor = executors_[name];
  if (!executor) executor = std::make_unique<ThreadExecutor>("skep-" + name, threads, clock_);
  return *executor;
}

void Daemon::StartDuties() {
  duties::Duties::Options options = DutyOptionsOf(settings_, !restore_report_.empty());
  const auto note_scrub = [this](std::optional<duties::ScrubProgress> progress) {
    server_->port().Post([this, progress] { scrub_progress_ = progress; });
  };
  note_scrub(std::nullopt);
  if (settings_.scrub.enabled && restore_report_.empty()) {
    options.scrubber = {settings_.scrub.interval,
                        settings_.scrub.rate,
                        note_scrub,
                        settings_.scrub.max_rate,
                        settings_.scrub.cold_storage};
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
  pools_->Configure(settings_.compactor.hours, settings_.compactor.budget);
  desk_->Configure(ServerRulesOf(settings_), {cleaner, settings_.compactor.workers > 0, pools_});
  trash_->AllowDeletion(cleaner);
  store_->Configure(BackupDirectoryOf(settings_), settings_.backup.keep);
  return [this, settings = settings_, report, cleaner] {
    facts_.initiator = settings.initiator.enabled && report.empty();
    facts_.workers = settings.compactor.workers;
    facts_.cleaner = cleaner;
    facts_.restore_report = report;
  };
}

}  // namespace skep::daemon
