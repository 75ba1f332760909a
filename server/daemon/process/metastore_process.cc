#include "server/daemon/process/metastore_process.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <deque>
#include <functional>
#include <memory>

#include <absl/synchronization/blocking_counter.h>
#include <fmt/format.h>

#include "server/daemon/config/config.h"
#include "server/daemon/process/hung_stop.h"
#include "server/daemon/process/worker_process.h"
#include "server/metastore/hive3_merge.h"
#include "server/metastore/hive3_queue.h"
#include "server/metastore/merge.h"
#include "server/metastore/metastore_cleaner.h"
#include "server/metastore/metastore_initiator.h"
#include "server/metastore/metastore_queue.h"
#include "server/metastore/requests.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/confined_file_system.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hive_storage.h"
#include "storage/remote/uri_file_system.h"

namespace skep::daemon {
namespace {

// Runs the passes of the initiator or the cleaner on a thread of their own.
struct PeriodicService {
  template <class Service>
  PeriodicService(const std::string& name,
                  std::chrono::milliseconds interval,
                  Clock& clock,
                  Service& service)
      : executor("skep-" + name, 1, clock),
        pacer({.name = name, .rest = interval, .max_delay = std::chrono::minutes(1)},
              executor,
              clock,
              [this, &service](duties::Pacer::Finished finished) {
                const absl::Status status = service.RunPass([this] { return CheckStop(); });
                finished({pacer.stopping() ? absl::OkStatus() : status});
              }) {
    pacer.Start();
  }

  absl::Status CheckStop() const {
    return pacer.stopping() ? MakeError(ErrorReason::kShuttingDown, "stopping") : absl::OkStatus();
  }

  ThreadExecutor executor;
  duties::Pacer pacer;
};

metastore::MetastoreCleaner::Options CleanerOptionsOf(const Settings& settings) {
  return {.retry = settings.cleaner.retry_base,
          .max_retries = settings.cleaner.retry_max,
          .sweep_interval = settings.initiator.interval,
          .aborted_retention = settings.cleaner.aborted_retention};
}

absl::StatusOr<std::vector<std::string>> MetastoreRoots(const Settings& settings,
                                                        const hive::ConnectionOptions& connection) {
  SKEP_ASSIGN_OR_RETURN(
      const std::string warehouse,
      hive::MetastoreClient(connection).ConfigValue("metastore.warehouse.dir", ""));
  std::vector<std::string> roots = settings.warehouse.roots;
  roots.push_back(PathOfLocation(warehouse));
  return roots;
}

absl::Status CheckMetastoreOptions(const Settings& settings,
                                   const MetastoreOptions& options,
                                   const std::string& name) {
  SKEP_RETURN_IF_ERROR(hive::CheckOptions(options.connection).status());
  if (options.database.url.empty()) return absl::OkStatus();
  if (!settings.compactor.pool.empty() && settings.compactor.pool != "default") {
    return MakeError(ErrorReason::kInvalidRequest,
                     "Hive 3 has no pools, so a worker with --metastore-db takes every request; "
                     "leave out --pool and compactor.pool");
  }
  // Hive 3 puts the name into its own SQL unescaped, in a column of 128 characters.
  if (name.size() > 100 || name.find_first_of("'\\") != name.npos) {
    return MakeError(ErrorReason::kInvalidRequest,
                     "for Hive 3, --name must have at most 100 bytes and no quote or backslash");
  }
  return metastore::ReadLogin(options.database).status();
}

// Also gives `worker` the merge that goes with the queue.
std::unique_ptr<state::WorkerQueue> MakeQueue(const MetastoreOptions& options,
                                              Clock& clock,
                                              fs::FileSystem& fs,
                                              state::Pools& pools,
                                              duties::Worker::Options& worker) {
  const std::string host = HostName();
  if (options.database.url.empty()) {
    worker.merge = metastore::Merge;
    return std::make_unique<metastore::MetastoreQueue>(options.connection, host, clock, fs, pools);
  }
  auto queue = std::make_unique<metastore::Hive3Queue>(
      options.connection, options.database, host, clock, fs, pools);
  worker.merge = std::bind_front(metastore::MergeForHive3,
                                 std::bind_front(&metastore::Hive3Queue::Confirm, queue.get()));
  return queue;
}

void ReloadPools(const CommandLine& line, state::Pools& pools) {
  const Config config = LoadConfig(line, ProcessEnvironment(), /*is_reload=*/true);
  if (!config.problems.empty())
    return Log(LogLevel::kError, "config.reload_failed", {{"error", config.problems.front()}});
  pools.Configure(config.settings.compactor.hours, config.settings.compactor.budget);
  Log(LogLevel::kInfo, "config.reloaded");
}

void StopAll(std::deque<duties::Worker>& workers,
             std::deque<PeriodicService>& services,
             std::chrono::milliseconds timeout) {
  absl::BlockingCounter running(static_cast<int>(workers.size() + services.size()));
  const auto stopped = std::bind_front(&absl::BlockingCounter::DecrementCount, &running);
  for (duties::Worker& one : workers) one.Stop(stopped);
  for (PeriodicService& service : services) service.pacer.Stop(stopped);
  Log(LogLevel::kInfo, "worker.stopping");
  StopOrExit(timeout, [&running] { running.Wait(); });
}

}  // namespace

ExitCode RunMetastoreProcess(const Settings& settings,
                             const CommandLine& line,
                             const DaemonHooks& hooks) {
  const MetastoreOptions& options = *line.metastore;
  const std::string& name = line.worker_name;
  const hive::ConnectionOptions& connection = options.connection;
  if (const absl::Status checked = CheckMetastoreOptions(settings, options, name); !checked.ok()) {
    std::fputs(fmt::format("skepd: {}\n", MessageOf(checked)).c_str(), stderr);
    return kExitUsage;
  }
  SystemClock clock;
  fs::UriFileSystem remote;
  fs::ConfinedFileSystem fs(remote, std::bind_front(MetastoreRoots, settings, connection));
  duties::Worker::Options worker = RemoteWorkerOptionsOf(settings, hooks);
  // Hive has recorded the claim's highest write id, which a resumed output might not reach.
  worker.min_checkpoint_bytes.reset();
  const std::string host = worker.name;
  const std::string prefix = fmt::format(
      "{}{}", metastore::kNamePrefix, name.empty() ? fmt::format("{}.{}", host, ::getpid()) : name);
  const int count = std::max(1, static_cast<int>(settings.compactor.workers));
  Log(LogLevel::kInfo,
      "worker.start",
      {{"metastore", connection.uris},
       {"name", prefix},
       {"pool", worker.pool},
       {"workers", count}});

  state::Pools pools;
  pools.Configure(settings.compactor.hours, settings.compactor.budget);
  std::deque<ThreadExecutor> executors;
  std::vector<std::unique_ptr<state::WorkerQueue>> queues;
  std::deque<duties::Worker> workers;
  for (int i = 1; i <= count; ++i) {
    worker.name = fmt::format("{}-{}", prefix, i);
    Executor& executor = executors.emplace_back(fmt::format("skep-worker-{}", i), 1, clock);
    queues.push_back(MakeQueue(options, clock, fs, pools, worker));
    workers.emplace_back(worker, *queues.back(), executor, clock, fs).Start();
  }
  metastore::MetastoreInitiator initiator(
      {.name = prefix, .pool = worker.pool, .rules = InitiatorRulesOf(settings), .pools = pools},
      connection,
      clock,
      fs);
  metastore::MetastoreCleaner cleaner(CleanerOptionsOf(settings), connection, clock, fs);
  std::deque<PeriodicService> services;
  if (options.initiator) {
    services.emplace_back("initiator", settings.initiator.interval, clock, initiator);
  }
  if (options.cleaner) services.emplace_back("cleaner", settings.cleaner.interval, clock, cleaner);
  ServeUntilStopped(connection.uris, [&] { ReloadPools(line, pools); });

  StopAll(workers, services, settings.server.drain_timeout);
  for (ThreadExecutor& executor : executors) executor.Stop();
  for (PeriodicService& service : services) service.executor.Stop();
  Log(LogLevel::kInfo, "worker.stopped");
  return kExitOk;
}

}  // namespace skep::daemon
