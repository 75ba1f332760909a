#pragma once

#include <set>

#include "server/state/state.h"

namespace skep::thrift {

// The EXCLUSIVE locks that clients took through the endpoint. Hive and Iceberg lock a table and
// then alter it, possibly on another connection and without naming the lock. Confined to the loop's
// thread.
class ClientLocks {
 public:
  void Add(const state::State& state, LockId lock) {
    std::erase_if(locks_, [&](LockId known) { return !state.OwnerOf(known); });
    locks_.insert(lock);
  }

  // The one that is held on the whole table or its database, or none.
  LockId HeldOn(const state::State& state, const TableName& table) const {
    const LockResource resource{table.database, table.table, ""};
    for (const LockRow& row : state.Locks({.resource = resource, .limit = INT64_MAX})) {
      if (row.kind == LockKind::kExclusive && row.state == LockState::kAcquired &&
          row.resource.partition.empty() && locks_.contains(row.lock)) {
        return row.lock;
      }
    }
    return {};
  }

 private:
  std::set<LockId> locks_;
};

}  // namespace skep::thrift
