#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/base/thread_annotations.h>
#include <absl/status/statusor.h>
#include <absl/synchronization/mutex.h>

#include "storage/meta/postgres/tables.h"
#include "storage/meta/state_copy.h"

namespace skep::meta::postgres {

// Position::chain after this record of the log.
int64_t ChainAfter(std::string_view record);

// A state as the rows of skep_checkpoint.
struct Checkpoint {
  Position position;
  std::vector<std::string> parts;
  int64_t bytes = 0;

  static absl::StatusOr<Checkpoint> Of(const StoredState& state, const Position& position);
  // Inserts the parts, which count once skep_head names the returned id.
  absl::StatusOr<int64_t> Insert(Connection& connection) const;
};

// The store's state in memory. A standby keeps it current from the log. The active daemon adds what
// it appends, and makes checkpoints and backups from it. Thread-safe.
class CachedState {
 public:
  // Reads what is new, and returns the head that it has reached. Errors: OUT_OF_RANGE, and no
  // change, if the database lacks write batches that this has; kCorruptStore; those of ReadHead.
  absl::StatusOr<Head> CatchUp(Connection& connection) ABSL_LOCKS_EXCLUDED(mutex_);
  // Adds the next record of the log, without waiting for other calls.
  void Push(std::string record) ABSL_LOCKS_EXCLUDED(queue_mutex_);

  // Unset before the first CatchUp.
  std::optional<Position> position() ABSL_LOCKS_EXCLUDED(mutex_);
  absl::StatusOr<StateCopy> Copy() ABSL_LOCKS_EXCLUDED(mutex_);
  // Unset until the log has outgrown both `min_log_bytes` and the last checkpoint.
  absl::StatusOr<std::optional<Checkpoint>> CheckpointIfDue(int64_t min_log_bytes)
      ABSL_LOCKS_EXCLUDED(mutex_);

 private:
  absl::StatusOr<Head> ReadSnapshot(Connection& connection) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status ReadCheckpoint(Connection& connection, const Head& head)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status ReadLog(Connection& connection, const Head& head)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status Apply(std::string_view record, int64_t schema) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  absl::Status ApplyQueue() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  absl::Mutex mutex_;
  StoredState state_ ABSL_GUARDED_BY(mutex_);
  bool loaded_ ABSL_GUARDED_BY(mutex_) = false;
  Position position_ ABSL_GUARDED_BY(mutex_);
  int64_t checkpoint_id_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t checkpoint_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  int64_t log_bytes_ ABSL_GUARDED_BY(mutex_) = 0;  // since the last checkpoint
  absl::Status broken_ ABSL_GUARDED_BY(mutex_);
  absl::Mutex queue_mutex_ ABSL_ACQUIRED_AFTER(mutex_);
  std::vector<std::string> queue_ ABSL_GUARDED_BY(queue_mutex_);
};

// Whether a store at `now` lacks something that it had at `before`.
bool WentBack(const Position& before, const Position& now);

}  // namespace skep::meta::postgres
