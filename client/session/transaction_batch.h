#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "skep/session.h"
#include "storage/base/clock.h"

namespace skep::client {

// Transactions that append to one table, to be used one after another. Their snapshot is taken
// after the first locks are granted, so they do not conflict with an overwrite or ALTER TABLE that
// they waited for.
//
// If there are several, they have consecutive write ids (T-1), and a further transaction holds the
// locks for all of them. An overwrite that came in between would conflict with the rest.
// Thread-compatible.
class TransactionBatch {
 public:
  // Waits for the locks of `partitions`, where "" is the whole table. Of `options`, the agent, the
  // lease and the lock options are used.
  static absl::StatusOr<std::unique_ptr<TransactionBatch>> Open(
      Session& session,
      const TableName& table,
      const std::set<std::string>& partitions,
      int32_t size,
      const BeginOptions& options);
  // Aborts what Close has not ended, without waiting long for the server.
  ~TransactionBatch();
  TransactionBatch(const TransactionBatch&) = delete;
  TransactionBatch& operator=(const TransactionBatch&) = delete;

  // Only if there are several.
  WriteId first_write_id() const { return first_write_id_; }
  WriteId last_write_id() const { return WriteId(first_write_id_.value() + std::ssize(txns_) - 1); }
  size_t unused() const { return txns_.size() - used_; }
  // The transaction that Next will return after `skipped` others. It still counts as unused.
  const std::shared_ptr<RemoteTransaction>& Peek(size_t skipped) const {
    return txns_[used_ + skipped];
  }
  // There must be an unused one.
  std::unique_ptr<Transaction> Next() { return std::make_unique<Transaction>(txns_[used_++]); }
  RemoteTransaction& Current() const { return *txns_[used_ - 1]; }  // the last that Next returned
  // Speeds up the commits of the next `count`; see RemoteTransaction::SendCommits.
  void SendCommits(size_t count);
  // Locks further partitions, unless that needs a wait, which could deadlock. A commit conflicts if
  // one of them was overwritten before.
  absl::StatusOr<bool> TryLock(const std::vector<std::string>& partitions);
  // Whether another writer waits for the batch. Asks the server up to ten times a second.
  bool IsAwaited();
  // Aborts the unused transactions and releases the locks. It waits for a server that restarts,
  // because both would otherwise stay until their lease ends.
  void Close();

 private:
  TransactionBatch(std::shared_ptr<SessionImpl> session, TableName table)
      : session_(std::move(session)), table_(std::move(table)) {}

  const std::shared_ptr<SessionImpl> session_;
  const TableName table_;
  std::set<std::string> locked_;
  MonoTime next_question_;
  std::shared_ptr<RemoteTransaction> lock_holder_;  // null if the only transaction has the lock
  WriteId first_write_id_;
  std::vector<std::shared_ptr<RemoteTransaction>> txns_;
  size_t used_ = 0;
};

}  // namespace skep::client
