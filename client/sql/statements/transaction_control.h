#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <vector>

#include <absl/status/statusor.h>
#include <absl/synchronization/mutex.h>

#include "client/sql/environment.h"

namespace skep::sql {

// The transaction of a connection: that of a BEGIN ... COMMIT block, or one for each statement.
// Thread-compatible, except where noted.
class TransactionControl {
 public:
  explicit TransactionControl(const Environment& environment) : environment_(environment) {}

  absl::Status BeginBlock(client::TransactionMode mode);
  absl::Status CommitBlock();
  absl::Status RollbackBlock();
  bool in_block() const { return in_block_; }
  // The block's transaction has been aborted.
  bool failed() const { return in_block_ && transaction_ == nullptr; }

  absl::StatusOr<client::Transaction*> ForReading();
  // Waits for the locks. After EXCL_WRITE, a transaction that has read nothing yet sees the writes
  // that it waited for.
  absl::StatusOr<client::Transaction*> ForWriting(const std::vector<client::LockTarget>& locks);
  // Runs `request`, which waits for locks with the options it is given. InterruptWait ends the
  // wait.
  absl::Status WaitForLocks(const std::function<absl::Status(const client::LockOptions&)>& request);
  // Outside a block, commits.
  absl::Status EndStatement();
  // Aborts the transaction, if there is one.
  void Fail();

  // These two are thread-safe.
  bool waiting() const;
  void InterruptWait();

 private:
  void SetWait(std::optional<std::stop_source> wait);

  const Environment& environment_;
  std::unique_ptr<client::Transaction> transaction_;
  bool in_block_ = false;
  bool only_reads_ = false;  // opened by ForReading
  mutable absl::Mutex mutex_;
  std::optional<std::stop_source> wait_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace skep::sql
