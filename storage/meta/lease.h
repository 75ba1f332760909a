#pragma once

#include <atomic>
#include <chrono>
#include <ctime>
#include <memory>

#include <absl/base/thread_annotations.h>
#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>
#include <absl/synchronization/mutex.h>

namespace skep::meta {

// The time during which no other daemon can take over a shared store. Thread-safe.
class Lease {
 public:
  // CLOCK_BOOTTIME, which also runs while the host is suspended.
  using Time = std::chrono::nanoseconds;
  static Time Now();

  static absl::StatusOr<std::unique_ptr<Lease>> Create(Time expiry);
  ~Lease();
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;

  // Errors: kShuttingDown once it has expired or ended.
  absl::Status Check() const;
  void Extend(Time expiry) ABSL_LOCKS_EXCLUDED(mutex_);
  // Ends it for good. Returns false if a call of Protect is still running.
  bool End() ABSL_LOCKS_EXCLUDED(mutex_);

  // Runs `change` under the lease, or returns the error of Check. A process can be paused between a
  // check and its next system call, so the kernel kills it if the lease expires before `change`
  // returns.
  absl::Status Protect(absl::FunctionRef<absl::Status()> change) ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  Lease(Time expiry, timer_t killer) : expiry_(expiry), killer_(killer) {}
  void SetKiller() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  std::atomic<Time> expiry_;
  std::atomic<bool> ended_ = false;
  absl::Mutex mutex_;
  const timer_t killer_;
  int protected_calls_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace skep::meta
