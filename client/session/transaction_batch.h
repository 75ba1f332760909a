#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include <absl/status/statusor.h>

#include "skep/session.h"

namespace skep::client {

// Begins a transaction that holds SHARED_WRITE on `table` and has the snapshot of that grant, so
// that it does not conflict with an overwrite or ALTER TABLE that it waited for.
absl::StatusOr<std::unique_ptr<Transaction>> BeginWithWriteLock(Session& session,
                                                                const TableName& table,
                                                                BeginOptions options);

// Transactions with consecutive write ids of one table, to be used one after another (T-1). A
// further transaction holds SHARED_WRITE for all of them, so that an overwrite waits for the end of
// the batch; one that came in between would conflict with the rest. The destructor aborts those
// that were not used. Thread-compatible.
class TransactionBatch {
 public:
  // Of `options`, the agent and the lease are used.
  static absl::StatusOr<std::unique_ptr<TransactionBatch>> Open(Session& session,
                                                                const TableName& table,
                                                                int32_t size,
                                                                const BeginOptions& options);
  ~TransactionBatch();
  TransactionBatch(const TransactionBatch&) = delete;
  TransactionBatch& operator=(const TransactionBatch&) = delete;

  WriteId first_write_id() const { return first_write_id_; }
  WriteId last_write_id() const { return WriteId(first_write_id_.value() + std::ssize(txns_) - 1); }
  bool used_up() const { return used_ == txns_.size(); }
  // Must not be used up.
  std::unique_ptr<Transaction> Next() { return std::make_unique<Transaction>(txns_[used_++]); }

 private:
  TransactionBatch() = default;

  std::unique_ptr<Transaction> lock_holder_;
  WriteId first_write_id_;
  std::vector<std::shared_ptr<RemoteTransaction>> txns_;
  size_t used_ = 0;
};

}  // namespace skep::client
