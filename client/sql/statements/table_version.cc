#include "client/sql/statements/table_version.h"

#include <algorithm>

#include "client/session/session_impl.h"
#include "storage/base/status_macros.h"
#include "storage/model/definition_checksum.h"

namespace skep::sql {
namespace {

absl::StatusOr<v1::TableChange> AskServer(const Context& context,
                                          TxnId transaction,
                                          const TableVersion& version) {
  v1::GetTableChangesRequest request;
  request.set_txn_id(transaction.value());
  v1::WriteIdList& list = *request.add_built_from();
  list.set_table_id(version.id.value());
  list.set_snapshot_seq(version.snapshot.value());
  list.set_high_watermark(version.high);
  list.mutable_own()->Add(version.own.begin(), version.own.end());
  constexpr int kMaxOpen = 1'000'000;
  for (const auto& [first, last] : version.open) {
    for (int64_t id = first; id <= last && list.open_size() < kMaxOpen; ++id) list.add_open(id);
  }
  SKEP_ASSIGN_OR_RETURN(const auto reply, context.session().impl().Call(std::move(request)));
  return reply.changes().empty() ? v1::TableChange() : reply.changes(0);
}

}  // namespace

absl::StatusOr<TableVersion> CurrentVersion(const Context& context,
                                            const client::TableInfo& table) {
  SKEP_ASSIGN_OR_RETURN(client::Transaction * transaction, context.transactions.ForReading());
  SKEP_ASSIGN_OR_RETURN(const WriteIdSnapshot list,
                        transaction->core()->GetValidWriteIds(table.name));
  TableVersion version{table.name,
                       table.id,
                       DefinitionChecksum(table),
                       transaction->snapshot(),
                       list.ids.high,
                       {},
                       list.own};
  const IdSet open = IdSet::Of(list.ids.open);
  for (const auto& [first, last] : open.intervals()) version.open.emplace_back(first, last);
  return version;
}

absl::StatusOr<TableChange> ChangeSince(const Context& context,
                                        const client::TableInfo& table,
                                        const TableVersion& version) {
  if (version.id != table.id || version.definition != DefinitionChecksum(table))
    return TableChange();
  SKEP_ASSIGN_OR_RETURN(client::Transaction * transaction, context.transactions.ForReading());
  SKEP_ASSIGN_OR_RETURN(const WriteIdSnapshot now,
                        transaction->core()->GetValidWriteIds(table.name));
  // The version can be newer than the snapshot, and the server does not count uncommitted writes.
  const auto visible = [&now](int64_t id) { return now.IsValid(WriteId(id)); };
  if (!now.own.empty() || !std::ranges::all_of(version.own, visible)) return TableChange();
  SKEP_ASSIGN_OR_RETURN(const auto answer, AskServer(context, transaction->id(), version));
  if (answer.kind() == v1::TableChange::KIND_UNCHANGED)
    return TableChange{TableChange::Kind::kNone};
  if (answer.kind() != v1::TableChange::KIND_INSERTS_ONLY || !HasRowIds(table.kind))
    return TableChange();
  TableChange change{TableChange::Kind::kInserts};
  for (const v1::IdRange& range : answer.now_visible())
    change.new_write_ids.AddRange(range.first(), range.last());
  return change;
}

}  // namespace skep::sql
