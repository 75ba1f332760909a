#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include <absl/base/thread_annotations.h>
#include <absl/status/statusor.h>
#include <absl/synchronization/mutex.h>

#include "storage/base/clock.h"
#include "storage/base/random.h"
#include "storage/meta/failover.h"
#include "storage/meta/meta_store.h"
#include "storage/meta/postgres/cached_state.h"
#include "storage/meta/postgres/options.h"

namespace skep::meta::postgres {

// One of the daemons that share a store. As a standby it follows the log and watches the lease.
// status(), cached_state() and IsRestoreUnreviewed() are thread-safe. The rest belongs to the
// thread that calls Poll, and while this daemon is active, to its ActiveStore.
class Member {
 public:
  explicit Member(Options options);
  ~Member();
  Member(const Member&) = delete;
  Member& operator=(const Member&) = delete;

  // Catches up, and takes the store over if its lease is free. The result must not outlive this.
  // Errors: kStoreBusy means "call again shortly". Any other is final.
  absl::StatusOr<std::unique_ptr<MetaStore>> Poll();
  // Tells the other daemons that this one runs, learns about them, and saves the position.
  absl::Status Report(Connection& connection);

  FailoverStatus status() const ABSL_LOCKS_EXCLUDED(mutex_);
  // Asks the database only if it was so at the takeover.
  bool IsRestoreUnreviewed();
  void SetActive(bool active) ABSL_LOCKS_EXCLUDED(mutex_);
  Connection& connection() { return connection_; }
  CachedState& cached_state() { return cached_state_; }
  const Options& options() const { return options_; }

 private:
  absl::Status Join();
  absl::StatusOr<Head> Follow();
  // Stops every daemon from serving a store that has lost batches up to `seen`.
  absl::Status Halt(const Position& seen);
  // Returns null if it is not this daemon's turn.
  absl::StatusOr<std::unique_ptr<MetaStore>> Contend();
  std::string ObstacleToTakeover(const Head& head) const;
  absl::StatusOr<std::unique_ptr<MetaStore>> TakeOver(const Head& head);
  void SetProblem(const std::string& problem) ABSL_LOCKS_EXCLUDED(mutex_);
  void SavePosition();

  const Options options_;
  Connection connection_;
  CachedState cached_state_;
  SystemClock clock_;
  LeaseWatch watch_{clock_};
  const int64_t process_ = static_cast<int64_t>(SystemRandom().NextUint64());
  int64_t reports_ = 0;
  std::atomic<bool> unreviewed_ = false;
  bool joined_ = false;
  std::optional<int64_t> token_;  // of this daemon's last term
  MonoTime next_report_;
  std::optional<Position> saved_;
  bool save_failed_ = false;
  mutable absl::Mutex mutex_;
  FailoverStatus status_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace skep::meta::postgres
