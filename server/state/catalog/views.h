#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/state/state.h"

namespace skep::state {

// MV-1: by a transaction of type MATERIALIZED_VIEW_REBUILD. Takes no place in any queue (MV-8).
struct LockViewRebuild {
  TxnId txn;
  TableName view;  // any name
};
struct ViewLock {
  TableName view;
  TxnId txn;  // open
  std::string user, host, agent;
  Timestamp since{};
};
struct ViewLockAnswer {
  LockState state = LockState::kNotAcquired;  // or kAcquired
  ViewLock holder;                            // the asker, where it was acquired
};
// What became of tables since a view was built from lists of theirs (MV-5 … MV-7).
struct GetTableChanges {
  std::vector<WriteIdSnapshot> built_from;  // as ValidWriteIds gave them
  TxnId txn;                                // as of its snapshot; none: now
};
struct TableChange {
  enum class Kind {
    kUnchanged,    // the same rows
    kInsertsOnly,  // rows came, none was changed
    kRowsChanged,  // rows that were there were changed, or may have been
    kUnknown,      // the list cannot be compared; `reason`
  };
  TableId table;
  Kind kind = Kind::kUnknown;
  // Write ids that are visible and were not: inclusive, ascending, disjoint.
  std::vector<std::pair<int64_t, int64_t>> now_visible;
  // Files were merged since: those of an insert-only table no longer tell old rows from new ones.
  bool compacted = false;
  bool rebalanced = false;  // old rows have got write ids that `now_visible` leaves out
  std::string reason;
};
struct TableChanges {
  CommitSeq seq;                    // that the answer is of
  std::vector<TableChange> tables;  // in the order asked
};

// The rebuilds of materialized views, and the changes of their sources. A part of State, whose
// rules apply.
class Views {
 public:
  using Impl = State::Impl;
  explicit Views(Impl& impl) : impl_(&impl) {}

  // Errors: those of a transaction that ended; kOperationNotAllowed for another type.
  absl::StatusOr<ViewLockAnswer> LockView(const LockViewRebuild& command, Now now, Unit& unit);
  // By name; of the command's resource, transaction and limit.
  std::vector<ViewLock> ViewLocks(const ListLocks& command) const;
  absl::StatusOr<TableChanges> TableChangesSince(const GetTableChanges& command,
                                                 Now now,
                                                 Unit& unit);

  // Gives each view the shortest skep.erase.within of its sources, unless it has a shorter one.
  void InheritErasure(Now now, Unit& unit);
  // Whether the view may hold rows that skep.erase.within is to erase, and has not been rebuilt for
  // a quarter of that period. An emptied view names its sources without a snapshot.
  bool IsDueForErasure(const TableRow& view, Now now) const;

 private:
  Impl* const impl_;
};

}  // namespace skep::state
