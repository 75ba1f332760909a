#pragma once

#include <absl/status/status.h>

#include "server/rpc/methods/root_methods.h"
#include "server/rpc/services.h"

namespace skep::rpc {

// A call of the engine service. It runs on a thread that may wait, both for files and for the loop.
struct EngineCall {
  const Dependencies& dependencies;
  TxnId txn;
  TableName table;

  // Returns when the command's write batch is durable. Thread-safe. Errors: also kShuttingDown,
  // which ends a long call before it can delay a takeover.
  absl::Status InLoop(const StateCommand& command) const;
  // Fails unless the transaction is open. Thread-safe.
  absl::Status CheckOpen() const;
  // Within InLoop: aborts the transaction if it holds a lock of at least this kind on the table,
  // and has kept a snapshot that the grant called stale. Errors: kWriteConflict.
  absl::Status CheckNotStale(LockKind least,
                             state::State& state,
                             state::Now now,
                             state::Unit& unit) const;
};

}  // namespace skep::rpc
