#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>
#include <absl/synchronization/mutex.h>

#include "client/sql/environment.h"
#include "client/sql/statements/temporary_tables.h"

namespace skep::sql {

// The transaction of a connection: that of a BEGIN ... COMMIT block, or one for each statement.
// Thread-compatible, except where noted.
class TransactionControl {
 public:
  explicit TransactionControl(const Environment& environment)
      : environment_(environment), temporary_(environment.fs) {}

  // A block pins all tables, since its statements cannot be run again.
  absl::Status BeginBlock(client::BeginOptions options);
  absl::Status CommitBlock();
  absl::Status RollbackBlock();
  // For a change that no transaction of the server covers. A rollback drops it.
  void AfterCommit(std::function<absl::Status()> change) {
    after_commit_.push_back(std::move(change));
  }
  // Returns false if the block has already loaded the file into the table.
  bool NoteLoad(TableId table, const std::string& file) {
    return !in_block_ || loaded_.emplace(table, file).second;
  }
  bool in_block() const { return in_block_; }
  bool serializable() const { return in_block_ && serializable_; }
  // The block's transaction has been aborted.
  bool failed() const { return in_block_ && transaction_ == nullptr; }

  // Whether the transactions that these two begin pin all tables.
  void set_pins_all(bool on) { pins_all_ = on; }
  absl::StatusOr<client::Transaction*> ForReading();
  // Outside a block, begins a new one.
  absl::StatusOr<client::Transaction*> ForWriting();
  // After ForWriting. Waits for the locks. After EXCL_WRITE, a transaction that has read nothing
  // yet sees the writes that it waited for.
  absl::Status Lock(const std::vector<client::LockTarget>& locks);
  // Runs `request`, which waits for locks with the options it is given. InterruptWait ends the
  // wait.
  absl::Status WaitForLocks(const std::function<absl::Status(const client::LockOptions&)>& request);
  // Outside a block, commits.
  absl::Status EndStatement();
  // The same after a query, which need not wait for its commit.
  absl::Status EndQuery();
  // Aborts the transaction, if there is one.
  void Fail();

  // Their writes are committed and rolled back with the transaction.
  TemporaryTables& temporary() { return temporary_; }

  // These two are thread-safe.
  bool waiting() const;
  void InterruptWait();

 private:
  void SetWait(std::optional<std::stop_source> wait);

  const Environment& environment_;
  std::unique_ptr<client::Transaction> transaction_;
  TemporaryTables temporary_;
  std::vector<std::function<absl::Status()>> after_commit_;
  std::set<std::pair<TableId, std::string>> loaded_;
  bool in_block_ = false;
  bool serializable_ = false;
  bool pins_all_ = false;
  bool only_reads_ = false;  // opened by ForReading
  mutable absl::Mutex mutex_;
  std::optional<std::stop_source> wait_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace skep::sql
