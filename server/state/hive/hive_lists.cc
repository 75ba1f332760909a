// What the metastore endpoint needs to know because Hive's calls do not name their transaction.

#include <algorithm>
#include <set>

#include "server/state/errors.h"
#include "server/state/impl.h"
#include "storage/base/status_macros.h"
#include "storage/model/properties/upgrade_mark.h"

namespace skep::state {

absl::StatusOr<WriteIdSnapshot> HiveClients::WriteIdsUnder(TableId table,
                                                           const ValidIds& txns) const {
  const Impl& s = *impl_;
  const TableRow& row = *s.registry.Find(table);
  SKEP_RETURN_IF_ERROR(CheckEngineMayRead(row, txns));
  ++impl_->reads[table];
  // The reply waits for the open unit, so the list includes it.
  WriteIdSnapshot list{.table = row.name, .table_id = table, .seq = s.published};
  ValidIds& ids = list.ids;
  ids.high = row.next_write_id.value() - 1;
  ids.aborted = s.write_ids.AbortedOf(table);
  std::set<TxnId> committed_since;
  for (const int64_t id : txns.open) {
    if (s.IsCommitted(TxnId(id))) committed_since.emplace(id);
  }
  const auto unseen = s.recent_commits.Of(table, TxnId(txns.high), committed_since);
  if (!unseen) {
    return MakeError(
        ErrorReason::kSnapshotTooOld,
        "the list of transactions is older than the commits that the server remembers; "
        "run the statement again",
        {{"table", row.name.ToString()}});
  }
  ids.open = *unseen;
  // A list that leaves out an open transaction is that one's own, unless no server made it.
  const bool is_real = txns.high < s.txns.next().value();
  for (const WriteIdRow& open : s.write_ids.OpenOf(table)) {
    if (!is_real || open.txn.is_none() || !txns.IsValid(open.txn.value()))
      ids.open.push_back(open.write_id.value());
  }
  std::ranges::sort(ids.open);
  return list;
}

TxnId HiveClients::WriterOf(TableId table, WriteId id) const {
  for (const WriteIdRow& open : impl_->write_ids.OpenOf(table)) {
    if (open.write_id == id) return open.txn;
  }
  return {};
}

bool HiveClients::IsOutdated(TxnId txn) const {
  const OpenTxn* const open = impl_->txns.Find(txn);
  if (open == nullptr) return false;
  const std::set<Write> writes = CompleteWriteSet({}, open->components.Rows(txn), {});
  return DecideCommit(writes, impl_->marks, open->row.snapshot_seq).has_value();
}

}  // namespace skep::state
