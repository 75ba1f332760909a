#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/output/text_block.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/snapshot.h"

namespace skep::cli {
namespace {

// `list` is a ValidIds or a WriteIdList.
template <class List>
void AddUnfinished(const List& list, TextBlock& block) {
  std::vector<std::string> aborted;
  for (const auto& range : list.aborted()) {
    aborted.push_back(range.first() == range.last()
                          ? std::to_string(range.first())
                          : fmt::format("{}-{}", range.first(), range.last()));
  }
  block.Add("still open", list.open().empty() ? "none" : Joined(list.open()));
  block.Add("aborted", aborted.empty() ? "none" : Joined(aborted));
}

// Aborted ids travel as ranges; beyond this many the text form would be of no use to anybody.
constexpr int64_t kMostIds = 10'000'000;

template <class List>
absl::StatusOr<ValidIds> IdsOf(const List& list) {
  ValidIds ids;
  ids.high = list.high_watermark();
  ids.open.assign(list.open().begin(), list.open().end());
  int64_t count = 0;
  for (const auto& range : list.aborted()) {
    const int64_t last = range.last();
    if (last - range.first() + count > kMostIds) {
      return MakeError(ErrorReason::kNotSupported,
                       "too many aborted ids for Hive's text; use --json");
    }
    ids.aborted.AddRange(range.first(), last);
    count += last - range.first() + 1;
  }
  return ids;
}

// The snapshot's transactions: what `_vN` of directory names is judged by.
absl::Status ShowTxns(Run& run, int64_t txn) {
  v1::GetSnapshotRequest request;
  request.set_txn_id(txn);
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(request));
  const auto& txns = reply.txns();
  if (run.global().output == Output::kHive) {
    TxnSnapshot snapshot;
    SKEP_ASSIGN_OR_RETURN(snapshot.ids, IdsOf(txns));
    run.io().out << FormatTxnList(snapshot) << "\n";
    return absl::OkStatus();
  }
  TextBlock block;
  block.Add("snapshot", std::to_string(reply.snapshot_seq()));
  block.Add("transactions", "up to " + std::to_string(txns.high_watermark()));
  AddUnfinished(txns, block);
  return PrintReply(run, reply, block.ToString());
}

// The newest write ids of a table: the list belongs to a transaction, so one is opened for the
// question.
absl::Status ShowWriteIds(Run& run, const TableName& table) {
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  SKEP_ASSIGN_OR_RETURN(std::unique_ptr<client::Transaction> txn,
                        session->Begin({.mode = client::TransactionMode::kReadOnly}));
  v1::GetValidWriteIdsRequest request;
  request.set_txn_id(txn->id().value());
  *request.add_tables() = ProtoName(table);
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(request));
  SKEP_RETURN_IF_ERROR(txn->Commit());
  const auto& lists = reply.lists();
  if (lists.empty()) return MakeError(ErrorReason::kInternal, "the server sent no list");
  const auto& list = lists[0];
  if (run.global().output == Output::kHive) {
    WriteIdSnapshot snapshot;
    snapshot.table = table;
    SKEP_ASSIGN_OR_RETURN(snapshot.ids, IdsOf(list));
    run.io().out << FormatWriteIdList(snapshot) << "\n";
    return absl::OkStatus();
  }
  TextBlock block;
  block.Add("table", TableOf(list.table()) + ", id " + std::to_string(list.table_id()));
  block.Add("snapshot", std::to_string(list.snapshot_seq()));
  block.Add("write ids", "up to " + std::to_string(list.high_watermark()));
  AddUnfinished(list, block);
  return PrintReply(run, reply, block.ToString());
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const ShowSnapshot& options) {
  if (options.table.empty()) {
    SKEP_RETURN_IF_ERROR(ShowTxns(run, options.txn));
    return kDone;
  }
  if (options.txn != 0) {
    return UsageError(
        "cannot show another transaction's write ids, because that would pin "
        "the table for it. Give --txn or a table, not both",
        {{"field", "txn"}});
  }
  SKEP_ASSIGN_OR_RETURN(TableName table, ParseTableArgument(options.table));
  SKEP_RETURN_IF_ERROR(ShowWriteIds(run, table));
  return kDone;
}

}  // namespace skep::cli
