#include "client/ingest/write_queue.h"

#include <utility>

#include "storage/base/status_macros.h"

namespace skep::ingest {

absl::Status WriteQueue::Post(std::function<absl::Status()> call) {
  constexpr int kMostQueued = 16;  // enough to go on parsing while a stripe is written
  const absl::MutexLock lock(&mutex_);
  mutex_.Await(absl::Condition(
      +[](int* queued) { return *queued < kMostQueued; }, &queued_));
  SKEP_RETURN_IF_ERROR(error_);
  ++queued_;
  thread_.Post([this, call = std::move(call)] {
    absl::Status status;
    {
      const absl::MutexLock before(&mutex_);
      status = error_;
    }
    if (status.ok()) status = call();
    const absl::MutexLock after(&mutex_);
    error_ = status;
    --queued_;
  });
  return absl::OkStatus();
}

absl::Status WriteQueue::Write(ParsedRows parsed) {
  return Post(
      [this, parsed = std::move(parsed)]() mutable { return sink_->Write(std::move(parsed)); });
}

absl::Status WriteQueue::Commit(int64_t rows, std::string position) {
  return Post([this, rows, position = std::move(position)]() -> absl::Status {
    SKEP_ASSIGN_OR_RETURN(const client::MergeResult merged, sink_->Commit(position));
    const absl::MutexLock lock(&mutex_);
    committed_.rows += rows;
    ++committed_.transactions;
    committed_.merged.inserted += merged.inserted;
    committed_.merged.updated += merged.updated;
    committed_.merged.deleted += merged.deleted;
    return absl::OkStatus();
  });
}

absl::Status WriteQueue::Idle() {
  return Post([this] {
    sink_->Idle();
    return absl::OkStatus();
  });
}

absl::Status WriteQueue::Finish() {
  const absl::MutexLock lock(&mutex_);
  mutex_.Await(absl::Condition(
      +[](int* queued) { return *queued == 0; }, &queued_));
  return error_;
}

WriteQueue::Committed WriteQueue::committed() const {
  const absl::MutexLock lock(&mutex_);
  return committed_;
}

}  // namespace skep::ingest
