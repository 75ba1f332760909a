#include "server/duties/duties.h"

#include <atomic>

namespace skep::duties {

Duties::Duties(const Options& options,
               CommandPort& port,
               const ExecutorFor& executor_for,
               Clock& clock,
               fs::FileSystem& fs)
    : queue_(port) {
  if (options.initiator) {
    duties_.push_back(std::make_unique<Initiator>(
        *options.initiator, port, executor_for("initiator"), clock, fs));
    initiator_ = duties_.back().get();
  }
  if (options.cleaner) {
    duties_.push_back(
        std::make_unique<Cleaner>(*options.cleaner, port, executor_for("cleaner"), clock, fs));
    cleaner_ = duties_.back().get();
  }
  if (options.sweeper) {
    Sweeper::Options sweeper = *options.sweeper;
    sweeper.resumed = [this] {
      if (initiator_ != nullptr) initiator_->Wake();
      WakeCompactors();
    };
    duties_.push_back(std::make_unique<Sweeper>(sweeper, port, executor_for("cleaner"), clock, fs));
  }
  if (options.sweeper && options.sweeper->clean) {
    const Purger::Options purger{
        options.sweeper->interval, options.sweeper->trash_retention, options.warehouse_roots};
    duties_.push_back(std::make_unique<Purger>(purger, port, executor_for("cleaner"), clock, fs));
  }
  if (options.scrubber) {
    duties_.push_back(
        std::make_unique<Scrubber>(*options.scrubber, port, executor_for("scrub"), clock, fs));
  }
  for (int i = 1; i <= options.workers; ++i) {
    Worker::Options worker = options.worker;
    worker.name += "-" + std::to_string(i);
    workers_.push_back(std::make_unique<Worker>(
        worker, queue_, executor_for("worker-" + std::to_string(i)), clock, fs));
  }
  // A row that is put may be work for any of them: one enqueued, given back, published.
  port.WatchCompactions([this] { WakeCompactors(); });
}

void Duties::WakeCompactors() {
  for (const auto& worker : workers_) worker->Wake();
  if (cleaner_ != nullptr) cleaner_->Wake();
}

void Duties::Start() {
  for (const auto& duty : duties_) duty->Start();
  for (const auto& worker : workers_) worker->Start();
}

void Duties::Stop(std::function<void()> stopped) {
  const int duties = static_cast<int>(duties_.size() + workers_.size());
  if (duties == 0) return stopped();
  // Shared by the duties that still run; the last one reports.
  auto left = std::make_shared<std::atomic<int>>(duties);
  const auto one_less = [left, stopped = std::move(stopped)] {
    if (left->fetch_sub(1) == 1) stopped();
  };
  for (const auto& duty : duties_) duty->Stop(one_less);
  for (const auto& worker : workers_) worker->Stop(one_less);
}

}  // namespace skep::duties
