#include "server/daemon/metastore_process.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <deque>
#include <functional>

#include <absl/synchronization/blocking_counter.h>
#include <fmt/format.h>

#include "server/daemon/notify.h"
#include "server/daemon/worker_process.h"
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
#include "storage/model/hive_storage.h"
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

duties::Worker::Options MetastoreWorkerOptionsOf(const Settings& settings,
                                                 const DaemonHooks& hooks) {
  duties::Worker::Options options = WorkerOptionsOf(settings, hooks);
  options.rest = std::chrono::milliseconds(500);
  options.publish_attempts = 600;  // finished work is worth waiting for a metastore restart
  options.merge = metastore::Merge;
  return options;
}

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

}  // namespace

ExitCode RunMetastoreProcess(const Settings& settings,
                             const MetastoreOptions& options,
                             const std::string& name,
                             const DaemonHooks& hooks) {
  const hive::ConnectionOptions& connection = options.connection;
  if (const auto checked = hive::CheckOptions(connection); !checked.ok()) {
    std::fputs(fmt::format("skepd: {}\n", MessageOf(checked.status())).c_str(), stderr);
    return kExitUsage;
  }
  SystemClock clock;
  fs::UriFileSystem remote;
  fs::ConfinedFileSystem fs(remote, std::bind_front(MetastoreRoots, settings, connection));
  duties::Worker::Options worker = MetastoreWorkerOptionsOf(settings, hooks);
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

  std::deque<ThreadExecutor> executors;
  std::deque<metastore::MetastoreQueue> queues;
  std::deque<duties::Worker> workers;
  for (int i = 1; i <= count; ++i) {
    worker.name = fmt::format("{}-{}", prefix, i);
    Executor& executor = executors.emplace_back(fmt::format("skep-worker-{}", i), 1, clock);
    metastore::MetastoreQueue& queue = queues.emplace_back(connection, host, clock, fs);
    workers.emplace_back(worker, queue, executor, clock, fs).Start();
  }
  metastore::MetastoreInitiator initiator(
      {.name = prefix, .pool = worker.pool, .rules = InitiatorRulesOf(settings)},
      connection,
      clock,
      fs);
  metastore::MetastoreCleaner cleaner(CleanerOptionsOf(settings), connection, clock, fs);
  std::deque<PeriodicService> services;
  if (options.initiator) {
    services.emplace_back("initiator", settings.initiator.interval, clock, initiator);
  }
  if (options.cleaner) services.emplace_back("cleaner", settings.cleaner.interval, clock, cleaner);
  Notifier notifier;
  notifier.Ready("compacting for " + connection.uris);
  WaitForStopSignal();
  notifier.Stopping();

  absl::BlockingCounter running(count + static_cast<int>(services.size()));
  const auto stopped = std::bind_front(&absl::BlockingCounter::DecrementCount, &running);
  for (duties::Worker& one : workers) one.Stop(stopped);
  for (PeriodicService& service : services) service.pacer.Stop(stopped);
  Log(LogLevel::kInfo, "worker.stopping");
  running.Wait();
  for (ThreadExecutor& executor : executors) executor.Stop();
  for (PeriodicService& service : services) service.executor.Stop();
  Log(LogLevel::kInfo, "worker.stopped");
  return kExitOk;
}

}  // namespace skep::daemon
