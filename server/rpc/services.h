#pragma once

#include <functional>
#include <string>
#include <vector>

#include "server/duties/directory_port.h"
#include "server/loop/call.h"
#include "server/loop/loop_port.h"
#include "server/loop/reach.h"
#include "server/monitor/overview.h"
#include "server/state/compaction/worker_queue.h"
#include "storage/model/local_warehouse.h"
#include "storage/base/clock.h"
#include "storage/base/executor.h"
#include "storage/fs/file_system.h"
#include "storage/meta/archive/archiving_store.h"
#include "storage/meta/store_backend.h"

namespace skep::duties {
class TrashKeeper;
class WarehouseRoots;
}  // namespace skep::duties

namespace skep::rpc {

// As v1::Setting.
struct SettingFact {
  std::string key, value, source, previous_value, restart_value;
};
// Takes the outcome of a reload: all settings, or why the configuration was rejected.
using ReloadCall = absl::AnyInvocable<void(const absl::StatusOr<std::vector<SettingFact>>&)>;

// What an operator is told about the server itself.
struct ServerFacts {
  std::string version;
  Timestamp start_time{};
  std::string store_path;
  uint64_t store_id = 0;
  LocalWarehouseFacts local;
  std::vector<std::string> warehouse_roots;  // normalised
  std::string thrift_uri;                    // once it is bound; empty without one
  std::vector<std::string> endpoints;        // filled in once they are bound
  std::chrono::milliseconds txn_timeout{0};
  std::chrono::milliseconds max_replica_lag{0};
  bool has_max_replica_lag = false;  // it is set, and not only the default
  bool initiator = false;
  int64_t workers = 0;
  bool cleaner = false;
  bool draining = false;
  std::string restore_report;  // set while it keeps the initiator and the cleaner off
  bool reload_failed = false;
  std::optional<Timestamp> certificate_expiry;
  std::vector<SettingFact> settings;
};

// What the services stand on. All must outlive them; `facts` is used on the loop's thread.
struct Dependencies {
  loop::LoopPort& port;
  Executor& pool;  // for what touches the filesystem
  fs::FileSystem& fs;
  duties::DirectoryPort& directories;
  ServerFacts& facts;
  const meta::StoreBackend* store = nullptr;
  // Makes the daemon step down in favour of the named standby. Must not block.
  std::function<void(const std::string&)> hand_over = {};
  duties::WarehouseRoots* roots = nullptr;  // without them, any storage is taken for a root
  loop::ReachOf reach_of = [](const loop::Peer&, const state::State&) { return loop::Reach(); };
  meta::ArchivingStore* archive = nullptr;  // without one there are no backups
  duties::TrashKeeper* trash = nullptr;
  monitor::ReadsOverview overview = {};
  std::function<void(ReloadCall)> reload = {};  // must not block
  std::function<std::string(const loop::Peer&)> user_of = [](const loop::Peer&) { return ""; };
};

// Every service of skep.v1 with unary methods. A set of its own for each caller: SessionService
// serves its operations by a second one.
std::vector<loop::Service> MakeServices(const Dependencies& dependencies);

// Not part of MakeServices, because workers do not use session streams. Both must outlive it.
loop::Service MakeWorkerService(state::WorkerQueue& queue, loop::LoopPort& port);

// The parts.
loop::Service MakeTransactionService(const Dependencies& dependencies);
loop::Service MakeTableService(const Dependencies& dependencies);
loop::Service MakeLockService();
loop::Service MakeCompactionService(const Dependencies& dependencies);
loop::Service MakeAdminService(const Dependencies& dependencies);

// Parts of the table service, and of the admin service, each in the file that it is named after.
void AddWriteIdMethods(loop::Service& service);
void AddDatabaseMethods(const Dependencies& dependencies, loop::Service& service);
void AddUpdateMethods(const Dependencies& dependencies, loop::Service& service);
void AddFileMethods(const Dependencies& dependencies, loop::Service& service);
void AddPlaceMethods(const Dependencies& dependencies, loop::Service& service);
void AddReplicaMethods(const Dependencies& dependencies, loop::Service& service);
void AddMoveMethods(const Dependencies& dependencies, loop::Service& service);
void AddSpaceMethods(const Dependencies& dependencies, loop::Service& service);
void AddDaemonMethods(const Dependencies& dependencies, loop::Service& service);

}  // namespace skep::rpc
