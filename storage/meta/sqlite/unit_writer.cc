#include "storage/meta/sqlite/unit_writer.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/meta/columns.h"
#include "storage/meta/sqlite/column_io.h"
#include "storage/meta/sqlite/table_names.h"

namespace skep::meta {
namespace {

using SqlTexts = std::vector<std::string>;

template <class Row>
SqlTexts SqlOf(const Put<Row>&) {
  ColumnNames columns;
  const Row row;
  Columns(columns, row);
  const std::string names = JoinText(columns.names(), ", ");
  const std::string places = JoinText(std::vector<std::string>(columns.names().size(), "?"), ", ");
  return {fmt::format("INSERT OR REPLACE INTO {} ({}) VALUES ({})", kTableOf<Row>, names, places)};
}

// Deletes from the table of each `Row` by the columns that Columns (columns.h) names for `erase`.
template <class... Row, class Erase>
SqlTexts DeleteFrom(const Erase& erase, std::string_view comparison = "=") {
  ColumnNames columns;
  Columns(columns, erase);
  std::vector<std::string> conditions;
  for (const std::string& name : columns.names())
    conditions.push_back(fmt::format("{} {} ?{}", name, comparison, conditions.size() + 1));
  return {fmt::format("DELETE FROM {} WHERE {}", kTableOf<Row>, JoinText(conditions, " AND "))...};
}

SqlTexts SqlOf(const EraseTxn& e) { return DeleteFrom<TxnRow>(e); }
SqlTexts SqlOf(const EraseReplicatedTxn& e) { return DeleteFrom<ReplicatedTxnRow>(e); }
SqlTexts SqlOf(const EraseViewLock& e) { return DeleteFrom<ViewLockRow>(e); }
SqlTexts SqlOf(const EraseAbortedTxns& e) { return DeleteFrom<AbortedTxnsRow>(e); }
SqlTexts SqlOf(const EraseDatabase& e) { return DeleteFrom<DatabaseRow>(e); }
SqlTexts SqlOf(const EraseTable& e) {
  return DeleteFrom<TableRow,
                    PartitionRow,
                    AttachmentRow,
                    HistoryRow,
                    FileRow,
                    UnrecordedRow,
                    WriteIdRow,
                    ResolvedWriteIdRow,
                    AbortedWriteIdsRow,
                    WriteMarkRow,
                    TableChangeRow>(e);
}
SqlTexts SqlOf(const EraseDroppedTable& e) { return DeleteFrom<DroppedTableRow>(e); }
SqlTexts SqlOf(const ErasePartition& e) { return DeleteFrom<PartitionRow>(e); }
SqlTexts SqlOf(const EraseRetiredLocation& e) { return DeleteFrom<RetiredLocationRow>(e); }
SqlTexts SqlOf(const EraseAttachment& e) { return DeleteFrom<AttachmentRow>(e); }
SqlTexts SqlOf(const EraseHistory& e) { return DeleteFrom<HistoryRow>(e); }
SqlTexts SqlOf(const EraseNotifications& e) { return DeleteFrom<NotificationRow>(e); }
SqlTexts SqlOf(const EraseFile& e) { return DeleteFrom<FileRow>(e); }
SqlTexts SqlOf(const EraseUnrecorded& e) { return DeleteFrom<UnrecordedRow>(e); }
SqlTexts SqlOf(const EraseWriteId& e) { return DeleteFrom<WriteIdRow>(e); }
SqlTexts SqlOf(const EraseAbortedWriteIds& e) { return DeleteFrom<AbortedWriteIdsRow>(e); }
SqlTexts SqlOf(const EraseComponents& e) { return DeleteFrom<ComponentRow>(e); }
SqlTexts SqlOf(const EraseComponent& e) { return DeleteFrom<ComponentRow>(e); }
SqlTexts SqlOf(const EraseWriteMark& e) { return DeleteFrom<WriteMarkRow>(e); }
SqlTexts SqlOf(const EraseLock& e) { return DeleteFrom<LockRow>(e); }
SqlTexts SqlOf(const EraseCompaction& e) { return DeleteFrom<CompactionRow>(e); }
SqlTexts SqlOf(const ForgetResolved& e) {
  return DeleteFrom<ResolvedTxnRow, ResolvedWriteIdRow>(e, "<=");
}

}  // namespace

template <size_t... kIndex>
absl::Status UnitWriter::PrepareAll(std::index_sequence<kIndex...>) {
  const SqlTexts sql[] = {SqlOf(std::variant_alternative_t<kIndex, Effect>{})...};
  for (size_t i = 0; i < statements_.size(); ++i) {
    for (const std::string& text : sql[i]) {
      SKEP_ASSIGN_OR_RETURN(Statement statement, db_.Prepare(text));
      statements_[i].push_back(std::move(statement));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<UnitWriter>> UnitWriter::Prepare(Database& db) {
  std::unique_ptr<UnitWriter> writer(new UnitWriter(db));
  SKEP_RETURN_IF_ERROR(writer->PrepareAll(std::make_index_sequence<std::variant_size_v<Effect>>()));
  return writer;
}

absl::Status UnitWriter::Write(const Effect& effect) {
  for (Statement& statement : statements_[effect.index()]) {
    ColumnBinder bind(statement.get());
    std::visit([&](const auto& e) { Columns(bind, e); }, effect);
    if (!bind.status().ok()) return bind.status();
    const int code = statement.Run();
    if (code != SQLITE_OK) {
      return db_.Error(code, fmt::format("run '{}'", sqlite3_sql(statement.get())));
    }
  }
  return absl::OkStatus();
}

absl::Status UnitWriter::Write(const std::vector<const Effect*>& net) {
  for (const Effect* effect : net) SKEP_RETURN_IF_ERROR(Write(*effect));
  return absl::OkStatus();
}

}  // namespace skep::meta
