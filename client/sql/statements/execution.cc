#include "client/sql/statements/execution.h"

#include <algorithm>
#include <set>
#include <utility>

#include <arrow/record_batch.h>

#include "client/sql/statements/change_writer.h"
#include "client/sql/statements/statistics.h"
#include "client/sql/statements/views.h"
#include "client/table/snapshot_scan.h"
#include "storage/base/status_macros.h"
#include "storage/format/orc/tail.h"

namespace skep::sql {
namespace {

// Small enough to keep all threads busy, large enough that loading its deletes does not matter.
constexpr int64_t kSplitBytes = 16 << 20;

// Ignores deletes. Only the files of full-ACID tables have been opened.
int64_t EstimateRows(const table::ScanPiece& piece) {
  constexpr int64_t kBytesPerRow = 50;
  if (piece.rows) return piece.rows->end - piece.rows->begin;
  if (piece.file.tail != nullptr) return static_cast<int64_t>(piece.file.tail->rows);
  return piece.file_size.value_or(0) / kBytesPerRow + 1;
}

absl::Status PlanScan(Context& context, TableScan& scan) {
  SKEP_ASSIGN_OR_RETURN(client::Transaction * transaction, context.transactions.ForReading());
  SKEP_ASSIGN_OR_RETURN(
      const auto planner,
      client::SnapshotScan::Open(transaction->core(),
                                 context.environment.fs,
                                 scan.table.name,
                                 {.where = scan.where, .on_warning = context.environment.warn}));
  SKEP_ASSIGN_OR_RETURN(scan.splits, planner->PlanSplits(kSplitBytes));
  std::set<std::string> partitions;
  for (client::Split& split : scan.splits) {
    for (auto& [name, pieces] : split.partitions) {
      partitions.insert(name);
      std::erase_if(pieces, [&](const table::ScanPiece& piece) {
        return (piece.file.dir ? piece.file.dir->max_write_id : 0) < scan.min_write_id;
      });
      for (const table::ScanPiece& piece : pieces) scan.estimated_rows += EstimateRows(piece);
    }
  }
  scan.partitions.assign(partitions.begin(), partitions.end());
  SKEP_ASSIGN_OR_RETURN(const std::optional<Statistics> statistics,
                        LoadStatistics(context, scan.table));
  scan.has_statistics = statistics && statistics->valid && scan.min_write_id == 0;
  if (scan.has_statistics) scan.estimated_rows = statistics->EstimateRows(scan.where);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Plan> Prepare(Context& context,
                             const Translator& translator,
                             const Relation& relation) {
  SKEP_ASSIGN_OR_RETURN(Plan plan, translator.MakePlan(relation));
  for (TableScan& scan : plan.scans) SKEP_RETURN_IF_ERROR(PlanScan(context, scan));
  return plan;
}

absl::Status SendRows(Context& context, const Plan& plan) {
  // A query that fails before its first row prints nothing.
  bool started = false;
  const auto start = [&] {
    return std::exchange(started, true) ? absl::OkStatus() : context.sink.start({plan.columns});
  };
  SKEP_RETURN_IF_ERROR(context.engine.Run(plan, [&](const Chunk& chunk) -> absl::Status {
    SKEP_ASSIGN_OR_RETURN(const auto batch, ToBatch(chunk, plan.columns));
    SKEP_RETURN_IF_ERROR(start());
    return context.sink.batch(*batch);
  }));
  return start();
}

absl::StatusOr<std::unique_ptr<client::Statement>> OpenWriter(Context& context,
                                                              const TableName& table,
                                                              client::WriteKind kind) {
  SKEP_ASSIGN_OR_RETURN(client::Transaction * transaction, context.transactions.ForReading());
  return client::Statement::Open(transaction->core(), context.environment.fs, table, kind);
}

absl::StatusOr<int64_t> WriteRows(Context& context,
                                  const Plan& plan,
                                  const TableName& table,
                                  client::WriteKind kind,
                                  const std::vector<std::string>& replaced) {
  SKEP_ASSIGN_OR_RETURN(const auto writer, OpenWriter(context, table, kind));
  for (const std::string& partition : replaced) SKEP_RETURN_IF_ERROR(writer->Truncate(partition));
  SKEP_RETURN_IF_ERROR(context.engine.Run(plan, [&](const Chunk& chunk) {
    const auto batch = ToBatch(chunk, plan.columns);
    return batch.ok() ? writer->Insert(**batch) : batch.status();
  }));
  SKEP_ASSIGN_OR_RETURN(const client::WriteResult result, writer->Finish());
  return result.inserted;
}

absl::StatusOr<std::vector<int64_t>> ChangeRows(Context& context,
                                                const Plan& plan,
                                                const Change& change) {
  const auto all_are = [&](Action::Kind kind) {
    return std::ranges::count(change.actions, kind, &Action::kind) == std::ssize(change.actions);
  };
  const auto kind = all_are(Action::Kind::kDelete)   ? client::WriteKind::kDelete
                    : all_are(Action::Kind::kInsert) ? client::WriteKind::kInsert
                                                     : client::WriteKind::kUpdate;
  SKEP_ASSIGN_OR_RETURN(const auto writer, OpenWriter(context, plan.scans[0].table.name, kind));
  ChangeWriter changes(*writer, plan.scans[0], change);
  SKEP_RETURN_IF_ERROR(
      context.engine.Run(plan, [&](const Chunk& chunk) { return changes.Apply(chunk); }));
  SKEP_RETURN_IF_ERROR(changes.CheckMatchedOnce());
  SKEP_RETURN_IF_ERROR(writer->Finish().status());
  return changes.counts();
}

client::LockTarget WriteLock(const TableName& table, bool changes_rows) {
  return {table.database,
          table.table,
          "",
          changes_rows ? client::LockMode::kExclWrite : client::LockMode::kSharedWrite};
}

absl::StatusOr<client::TableInfo> LockTable(Context& context, const Name& name, bool changes_rows) {
  const TableName full = context.Qualify(name);
  SKEP_RETURN_IF_ERROR(context.parser.Finish());
  SKEP_RETURN_IF_ERROR(context.At(
      name.offset, context.transactions.ForWriting({WriteLock(full, changes_rows)}).status()));
  SKEP_ASSIGN_OR_RETURN(client::TableInfo table, context.FinishWithTable(name));
  SKEP_RETURN_IF_ERROR(CheckWritable(context, name, table));
  return table;
}

absl::Status CheckWritable(const Context& context,
                           const Name& name,
                           const client::TableInfo& table) {
  if (!table.view && IsTransactional(table.kind)) return absl::OkStatus();
  const char* why = " is external; Skep writes only to transactional tables";
  if (table.view) {
    why = table.view->materialized ? " is a materialized view; use ALTER or DROP MATERIALIZED VIEW"
                                   : " is a view; write to its sources";
  }
  return context.parser.ErrorAt(
      name.offset, table.name.ToString() + why, ErrorReason::kOperationNotAllowed);
}

}  // namespace skep::sql
