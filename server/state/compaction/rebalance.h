#pragma once

// A rebalance gives the rows new ids, so it writes like an overwrite, under a write id of its own
// . It blocks nobody. It gives way if the partition changes, and commits only at a moment at
// which no open transaction could lose to it.

#include <string>

#include "server/state/impl.h"

namespace skep::state {

// Its last write ids, as one range in which no other write has committed.
inline constexpr char kRebalancedIdsProperty[] = "_meta.rebalanced.write.ids";

// For a queued one. It lets pass the transactions that are older than its request or than a minute,
// which it would probably have to wait for at its end.
bool MayStartRebalance(const State::Impl& s, const CompactionRow& row, Timestamp now);
// A clause on a transaction that must end before a rebalance commits `write_id`, or nothing.
std::string NameWriterInTheWay(const State::Impl& s, const CompactionRow& row, WriteId write_id);
// Whether a major compaction must come first, because Trino fails on original files beside a base
// that it cannot see.
bool NeedsCompactionFirst(const State::Impl& s, const CompactionRow& row);
void BeginRebalance(State::Impl& s, OpenTxn& txn, const CompactionRow& row, Unit& unit);

// These take any claimed compaction. Errors: those of a lost claim, with the new state.
absl::Status GiveWayIfOutdated(State::Impl& s, const CompactionRow& row, Now now, Unit& unit);
// Also kTxnOpen, naming a transaction that must end first.
absl::Status CommitRebalance(State::Impl& s, const CompactionRow& row, Now now, Unit& unit);

// Ends an automatic one whose open write id keeps `row` from the table's later writes.
void MakeWayFor(State::Impl& s, const CompactionRow& row, Now now, Unit& unit);

}  // namespace skep::state
