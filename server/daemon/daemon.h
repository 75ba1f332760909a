#pragma once

#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>
#include <absl/synchronization/mutex.h>
#include <absl/synchronization/notification.h>

#include "proto/wire/tls.h"
#include "server/access/guard.h"
#include "server/daemon/adapters.h"
#include "server/daemon/config/settings.h"
#include "server/daemon/exit_codes.h"
#include "server/daemon/hooks.h"
#include "server/daemon/notify.h"
#include "server/daemon/process/leased_file_system.h"
#include "server/discovery/partition_manager.h"
#include "server/duties/checks/table_checker.h"
#include "server/duties/directory_desk.h"
#include "server/duties/duties.h"
#include "server/duties/trash/trash_keeper.h"
#include "server/duties/warehouse_roots.h"
#include "server/loop/loop_server.h"
#include "server/monitor/admin_server.h"
#include "server/monitor/call_meter.h"
#include "server/rpc/event_service.h"
#include "server/rpc/health_service.h"
#include "server/rpc/lock_watch.h"
#include "server/rpc/reflection_service.h"
#include "server/rpc/services.h"
#include "server/rpc/session_service.h"
#include "server/thrift/thrift_server.h"
#include "storage/base/thread_executor.h"
#include "storage/fs/checked_file_system.h"
#include "storage/fs/confined_file_system.h"
#include "storage/meta/archive/archiving_store.h"
#include "storage/meta/store_backend.h"
#include "storage/remote/uri_file_system.h"

namespace skep::daemon {

// The parts that serve an open store, put together. Start → Stop, once each; the main thread calls
// them. With a shared store there is one of these for each time that this process is active.
class Daemon {
 public:
  // What outlives it.
  struct Process {
    const DaemonHooks& hooks;
    const meta::StoreBackend& backend;
    monitor::HttpServer& http;
    Timestamp start_time;
    LocalWarehouseFacts local;
    std::vector<rpc::SettingFact> settings;
  };
  Daemon(const Settings& settings, const Process& process, std::unique_ptr<meta::MetaStore> store);
  ~Daemon();

  // State, sockets, loop, duties, in this order; ready to serve when it returns.
  struct StartResult {
    ExitCode code = kExitOk;
    absl::Status status;  // why not; the message names the way out
  };
  StartResult Start();
  const std::vector<std::string>& endpoints() const { return server_->endpoints(); }

  // Whether it has raised Signal::kFatal, and whether that is because its lease has ended.
  bool HasFailed() const { return failed_; }
  bool IsDeposed() const { return term_ != nullptr && !term_->lease().Check().ok(); }

  // Refuses new work, gives compactions back, lets running calls end until `deadline`, closes the
  // store. Waits for storage without a limit.
  void Stop(std::chrono::system_clock::time_point deadline);
  // These three are for another thread than the one in Stop. Hurry ends the calls that it waits for.
  void Hurry();
  // Whether some thread may still be using the warehouse.
  bool UsesStorage() const { return uses_storage_; }
  // Lets a standby take over. From then on no file is changed.
  void Resign() ABSL_LOCKS_EXCLUDED(successor_mutex_);

  // Applies the settings of PlanReload, and looks again for the report of a restore. If that
  // changes the background services they restart, and running compactions are given back.
  // Changes nothing if the TLS files, the token file or the audit log cannot be used.
  absl::Status Reconfigure(const Settings& settings);
  // The calls that have raised SIGHUP. Only a configuration that is read afterwards answers them.
  std::vector<rpc::ReloadCall> TakeReloadCalls() ABSL_LOCKS_EXCLUDED(reload_mutex_);
  void RecordReload(const std::string& changed,
                    const absl::StatusOr<std::vector<rpc::SettingFact>>& outcome);
  void ReopenAuditLog();

  // Writes one empty unit through the loop; once it is durable, tells systemd that we live.
  void ProveLife();
  void DumpState();

 private:
  ExitCode OpenGuard(absl::Status* status);
  ExitCode OpenLoop(absl::Status* status);
  void RecoverAtStart(state::State& state, state::Now now, state::Unit& unit);
  void RequireUpgradeStored(const absl::Status& stored);
  void KeepPublishingSuspendedTables(Executor& executor);
  ExitCode Serve(absl::Status* status);
  // Keeps the expiry in `facts_` current; the file can be replaced without a reload.
  void WatchCertificate(const wire::TlsFiles& files, bool was_valid, Executor& executor);
  // On the loop's thread.
  monitor::DaemonFacts MonitorFacts() const;
  void AskForReload(rpc::ReloadCall call) ABSL_LOCKS_EXCLUDED(reload_mutex_);  // likewise
  ExitCode StartMonitor(absl::Status* status);
  ExitCode StartThrift(absl::Status* status);
  // Puts the wait for unchecked tables, access control and metrics in front of a handler.
  void Wrap(loop::Method& method);
  std::vector<loop::Service> Wrapped(std::vector<loop::Service> services);
  void StartDuties();
  // Passes the settings that can change to `desk_` and `store_`, and returns what puts them into
  // `facts_`.
  std::function<void()> DescribeSettings();
  // Returns when they have ended, or some seconds after `deadline`.
  void StopDuties(std::chrono::system_clock::time_point deadline);
  Executor& ExecutorFor(const std::string& name, int threads = 1);

  Settings settings_;
  // That of `settings_`, for the loop thread.
  std::atomic<std::chrono::milliseconds> trash_retention_ = settings_.cleaner.trash_retention;
  const std::shared_ptr<state::Pools> pools_ = std::make_shared<state::Pools>();
  std::string restore_report_;  // set while it is unreviewed
  const DaemonHooks& hooks_;
  const meta::StoreBackend& backend_;
  monitor::HttpServer& http_;
  std::unique_ptr<meta::ArchivingStore> store_;
  meta::Term* const term_ = store_->term();
  absl::Mutex successor_mutex_;
  std::string successor_ ABSL_GUARDED_BY(successor_mutex_);
  bool resigned_ ABSL_GUARDED_BY(successor_mutex_) = false;
  absl::Mutex reload_mutex_;
  std::vector<rpc::ReloadCall> reload_calls_ ABSL_GUARDED_BY(reload_mutex_);
  SystemClock clock_;
  fs::UriFileSystem unconfined_fs_;
  fs::ConfinedFileSystem confined_fs_{unconfined_fs_,
                                      [roots = settings_.warehouse.roots] { return roots; }};
  std::optional<LeasedFileSystem> leased_fs_;
  fs::FileSystem& unchecked_fs_;
  SystemRandom random_;
  duties::WarehouseRoots roots_{settings_.warehouse.roots, unchecked_fs_, random_};
  fs::CheckedFileSystem checked_fs_{unchecked_fs_,
                                    std::bind_front(&duties::WarehouseRoots::Check, &roots_)};
  duties::TrashIndex fs_{checked_fs_};
  Notifier notifier_;
  rpc::ServerFacts facts_;
  monitor::Activity activity_;             // used on the loop's thread
  monitor::CallMeter call_meter_{clock_};  // likewise
  std::optional<duties::ScrubProgress> scrub_progress_;  // likewise
  bool upgraded_ = false;  // by the first write batch
  std::atomic<bool> failed_ = false;
  std::atomic<bool> uses_storage_ = true;
  bool serving_ = false;
  bool stopped_ = false;
  // In the order in which each stands on those before it.
  std::unique_ptr<access::Guard> guard_;
  std::unique_ptr<meta::MetaStore> wrapped_store_;
  std::unique_ptr<loop::LoopServer> server_;
  std::unique_ptr<LoopCommandPort> port_;
  std::unique_ptr<duties::TableChecker> checker_;
  std::unique_ptr<duties::LocalQueue> queue_;
  std::unique_ptr<ThreadExecutor> pool_;
  std::unique_ptr<duties::DirectoryDesk> desk_;
  std::unique_ptr<duties::TrashKeeper> trash_;
  std::unique_ptr<rpc::Dependencies> dependencies_;
  std::unique_ptr<rpc::HealthService> health_;
  std::unique_ptr<rpc::ReflectionService> reflection_;
  std::unique_ptr<rpc::SessionService> sessions_;
  std::unique_ptr<rpc::EventService> events_;
  std::unique_ptr<rpc::LockWatch> lock_watch_;
  std::map<std::string, std::unique_ptr<ThreadExecutor>> executors_;
  // The last one runs. Earlier ones stay because the loop may still hold their callbacks.
  std::vector<std::unique_ptr<duties::Duties>> duties_;
  std::deque<absl::Notification> duties_stopped_;  // for those that were told to stop
  std::unique_ptr<monitor::AdminServer> monitor_;
  std::unique_ptr<thrift::Backend> thrift_backend_;
  std::unique_ptr<thrift::ThriftServer> thrift_;
  std::unique_ptr<thrift::PartitionManager> discovery_;
};

}  // namespace skep::daemon
