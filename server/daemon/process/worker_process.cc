#include "server/daemon/process/worker_process.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <deque>

#include <absl/synchronization/blocking_counter.h>
#include <fmt/format.h>

#include "server/daemon/notify.h"
#include "server/daemon/process/hung_stop.h"
#include "server/daemon/signals.h"
#include "server/rpc/workers/remote_queue.h"
#include "server/rpc/workers/remote_roots.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/thread_executor.h"
#include "storage/fs/confined_file_system.h"
#include "storage/remote/uri_file_system.h"

namespace skep::daemon {

std::string HostName() {
  char name[256] = {};
  if (::gethostname(name, sizeof(name) - 1) != 0 || name[0] == '\0') return "localhost";
  return name;
}

void ServeUntilStopped(const std::string& server, const std::function<void()>& reload) {
  Notifier notifier;
  notifier.Ready("compacting for " + server);
  while (true) {
    const Signal signal = Signals::Wait(std::chrono::hours(1));
    if (signal == Signal::kStop) return notifier.Stopping();
    if (signal == Signal::kReopenLog) ReopenLogFile();
    if (signal == Signal::kReload && reload) reload();
  }
}

duties::InitiatorRules InitiatorRulesOf(const Settings& settings) {
  duties::InitiatorRules rules;
  rules.thresholds.delta_num = settings.compactor.delta_num_threshold;
  rules.thresholds.delta_pct = settings.compactor.delta_pct_threshold;
  rules.failed_threshold = settings.compactor.failed_threshold;
  rules.failed_retry = settings.compactor.failed_retry;
  rules.failed_backoff = settings.initiator.interval;
  rules.aborted_count = settings.compactor.aborted_count_threshold;
  rules.aborted_age = settings.compactor.aborted_age_threshold;
  return rules;
}

duties::Worker::Options WorkerOptionsOf(const Settings& settings, const DaemonHooks& hooks) {
  duties::Worker::Options options;
  options.name = HostName();
  options.beat = std::chrono::milliseconds(500);  // paces progress reports and cancellation
  options.pool = settings.compactor.pool;
  options.threads = static_cast<int>(settings.compactor.threads);
  options.min_checkpoint_bytes = settings.compactor.resume_size;
  options.at_step = hooks.at_compaction_step;
  return options;
}

duties::Worker::Options RemoteWorkerOptionsOf(const Settings& settings, const DaemonHooks& hooks) {
  duties::Worker::Options options = WorkerOptionsOf(settings, hooks);
  options.rest = std::chrono::milliseconds(500);
  options.publish_attempts = 600;  // finished work is worth waiting for a server restart
  return options;
}

absl::Status RunWorkerProcess(const Settings& settings,
                              const std::string& endpoint,
                              const std::string& name,
                              const DaemonHooks& hooks) {
  SystemClock clock;
  SKEP_ASSIGN_OR_RETURN(const auto queue, rpc::RemoteQueue::Connect(endpoint));
  fs::UriFileSystem remote;
  fs::ConfinedFileSystem confined(remote, [&queue] { return queue->WarehouseRoots(); });
  rpc::RemoteRoots roots(*queue, confined, clock);
  fs::CheckedFileSystem fs(confined, std::bind_front(&rpc::RemoteRoots::Check, &roots));
  duties::Worker::Options options = RemoteWorkerOptionsOf(settings, hooks);
  const std::string prefix = name.empty() ? fmt::format("{}.{}", options.name, ::getpid()) : name;
  // A configuration shared with a server that does not compact says 0.
  const int count = std::max(1, static_cast<int>(settings.compactor.workers));
  Log(LogLevel::kInfo,
      "worker.start",
      {{"server", endpoint}, {"name", prefix}, {"pool", options.pool}, {"workers", count}});

  std::deque<ThreadExecutor> executors;
  std::deque<duties::Worker> workers;
  for (int i = 1; i <= count; ++i) {
    options.name = fmt::format("{}-{}", prefix, i);
    Executor& executor = executors.emplace_back(fmt::format("skep-worker-{}", i), 1, clock);
    workers.emplace_back(options, *queue, executor, clock, fs).Start();
  }
  ServeUntilStopped(endpoint);

  absl::BlockingCounter running(count);
  for (duties::Worker& worker : workers) worker.Stop([&running] { running.DecrementCount(); });
  StopOrExit(settings.server.drain_timeout, [&running] { running.Wait(); });
  for (ThreadExecutor& executor : executors) executor.Stop();
  Log(LogLevel::kInfo, "worker.stopped");
  return absl::OkStatus();
}

}  // namespace skep::daemon
