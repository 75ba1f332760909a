#include <memory>
#include <string>
#include <utility>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/arguments/where.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/row_printer.h"
#include "client/table/history/zoned_time.h"
#include "client/table/read_rows.h"
#include "skep/table_reader.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/values/temporal.h"

namespace skep::cli {
namespace {

absl::StatusOr<Output> RowOutputOf(const Run& run) {
  const Output output = run.global().OutputOr(Output::kTable);
  if (output != Output::kHive && output != Output::kName) return output;
  return UsageError("rows are printed as table, json, jsonl, csv or tsv", {{"field", "output"}});
}

absl::StatusOr<HistoryPoint> ParseAsOf(const std::string& text) {
  if (const std::optional<int64_t> version = ParseInt64(text)) return HistoryPoint(*version);
  if (const std::optional<Timestamp> zoned = client::ParseZonedTime(text))
    return HistoryPoint(*zoned);
  if (const std::optional<WallTime> utc = ParseTimestamp(text))
    return HistoryPoint(Timestamp(std::chrono::milliseconds(utc->us / 1000)));
  return UsageError("--as-of takes a version, or a time such as '2026-10-01 12:30:00', not '" +
                    Printable(text) + "'");
}

absl::Status PrintSplits(Run& run,
                         client::Transaction& txn,
                         const TableName& table,
                         const client::ReadRowsOptions& rows,
                         int64_t split_bytes) {
  if (rows.limit) return UsageError("give --limit to read-splits, not together with --splits");
  const client::ReadOptions options{.partition = rows.partition,
                                    .columns = rows.columns,
                                    .where = rows.where,
                                    .on_warning = rows.warn,
                                    .as_of = rows.as_of};
  SKEP_ASSIGN_OR_RETURN(const auto splits,
                        client::TableReader::PlanSplits(txn, table, options, split_bytes));
  for (const std::string& split : splits) run.io().out << split << "\n";
  return txn.Commit();
}

absl::Status CheckOptionsFit(client::TransactionCore& core,
                             const TableName& name,
                             const std::optional<HistoryPoint>& as_of,
                             const Read& options) {
  SKEP_ASSIGN_OR_RETURN(client::TableInfo table, core.GetTable(name));
  if (options.row_ids && !HasRowIds(table.kind)) {
    return UsageError("only the rows of a full-ACID table have ids; leave out --row-ids");
  }
  if (as_of) {
    SKEP_ASSIGN_OR_RETURN(const client::PastVersion past, core.GetVersion(name, *as_of));
    table = past.table;
  }
  return ParseWhere(options.where, AllColumns(table.schema)).status();
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const ReadSplits& options) {
  SKEP_ASSIGN_OR_RETURN(const Output output, RowOutputOf(run));
  if (run.io().in_is_terminal) return UsageError("pipe in the output of `skepctl read --splits`");
  if (!run.global().columns.empty()) return UsageError("give --columns to `skepctl read --splits`");
  client::ReadRowsOptions rows{.needs_row_ids = options.row_ids};
  if (run.global().limit > 0) rows.limit = run.global().limit;
  RowPrinter printer(run, options.row_ids, output);
  SKEP_RETURN_IF_ERROR(client::ReadSplits(run.io().fs, run.io().in, rows, printer.Sink()));
  SKEP_RETURN_IF_ERROR(printer.End());
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const Read& options) {
  SKEP_ASSIGN_OR_RETURN(Resource resource, ParseResource(options.resource, Scope::kTable));
  client::ReadRowsOptions rows{.needs_row_ids = options.row_ids};
  rows.partition = resource.partition;
  rows.warn = run.NewWarnings();
  rows.columns = run.global().columns;
  SKEP_ASSIGN_OR_RETURN(rows.where, ParseWhere(options.where));
  if (options.as_of) {
    SKEP_ASSIGN_OR_RETURN(rows.as_of, ParseAsOf(*options.as_of));
  }
  if (run.global().limit > 0) rows.limit = run.global().limit;
  SKEP_ASSIGN_OR_RETURN(const Output output, RowOutputOf(run));
  if (output == Output::kParquet && (options.row_ids || options.split_bytes > 0))
    return UsageError("-o parquet writes only rows; leave out --row-ids and --splits");
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  SKEP_ASSIGN_OR_RETURN(std::unique_ptr<client::Transaction> txn,
                        session->Begin({.mode = client::TransactionMode::kReadOnly}));
  if (options.row_ids || !rows.where.empty())
    SKEP_RETURN_IF_ERROR(CheckOptionsFit(*txn->core(), resource.name(), rows.as_of, options));
  if (options.split_bytes > 0) {
    SKEP_RETURN_IF_ERROR(PrintSplits(run, *txn, resource.name(), rows, options.split_bytes));
    return kDone;
  }
  RowPrinter printer(run, options.row_ids, output);
  SKEP_RETURN_IF_ERROR(
      client::ReadRows(txn->core(), run.io().fs, resource.name(), rows, printer.Sink()));
  SKEP_RETURN_IF_ERROR(printer.End());
  SKEP_RETURN_IF_ERROR(txn->Commit());
  return kDone;
}

}  // namespace skep::cli
