#include <gtest/gtest.h>

#include "proto/wire/snapshot_wire.h"
#include "server/state/files/files.h"
#include "server/state/state.h"

namespace skep::wire {
namespace {

size_t SnapshotBytes(state::State& state) {
  state::Unit unit = state.Begin();
  v1::GetSnapshotResponse response;
  ToProto(state.Snapshot(TxnId(), {}, unit).value(), &response);
  return response.ByteSizeLong();
}

TEST(SnapshotSize, DoesNotGrowWithCleanedAborts) {
  constexpr int64_t kAborts = 430'000;
  StoredState stored;
  stored.counters = {.seq = CommitSeq(1), .next_txn = TxnId(2 * kAborts + 1)};
  for (int64_t i = 1; i <= kAborts; ++i) {
    const TxnId id(2 * i);
    stored.aborted_txns[id] = {id, id, AbortCause::kUser};
  }
  const auto state = state::State::Load({}, stored, {}).value();
  EXPECT_GT(SnapshotBytes(*state), size_t{4} << 20);

  state::Unit unit = state->Begin();
  state->files().UnlistAbortedTxns(unit);
  state->Seal(unit);
  state->Published(unit);
  EXPECT_LT(SnapshotBytes(*state), 4096U);
}

}  // namespace
}  // namespace skep::wire
