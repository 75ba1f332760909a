#include "client/table/read_rows.h"

#include <istream>
#include <utility>

#include <arrow/api.h>

#include "client/table/row_json.h"
#include "client/table/snapshot_scan.h"
#include "storage/base/read_line.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

// Stops when `*left` reaches zero.
absl::Status PassRows(SnapshotScan& scan, const RowSink& sink, int64_t* left) {
  const std::vector<Column>& columns = scan.columns();
  TextRow row;
  row.values.resize(columns.size());
  row.columns = columns;
  while (*left > 0) {
    SKEP_ASSIGN_OR_RETURN(const std::optional<SnapshotBatch> next, scan.Next());
    if (!next) break;
    const table::ScanBatch& batch = *next->batch;
    if (sink.batch) {
      SKEP_RETURN_IF_ERROR(sink.batch(*batch.rows->Slice(0, *left)));
      *left -= batch.rows->num_rows();
      continue;
    }
    row.partition = next->partition;
    for (int64_t i = 0; i < batch.rows->num_rows() && *left > 0; ++i, --*left) {
      if (!batch.row_id.empty()) {
        row.write_id = batch.write_id[i];
        row.bucket = batch.bucket[i];
        row.row_id = batch.row_id[i];
      }
      for (size_t c = 0; c < columns.size(); ++c) {
        row.values[c].clear();
        format::AppendJson(
            *batch.rows->column(static_cast<int>(c)), i, columns[c].type, &row.values[c]);
      }
      SKEP_RETURN_IF_ERROR(sink.row(row));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ReadRows(std::shared_ptr<TransactionCore> core,
                      fs::FileSystem& fs,
                      const TableName& table,
                      const ReadRowsOptions& options,
                      const RowSink& sink) {
  SKEP_ASSIGN_OR_RETURN(const auto scan,
                        SnapshotScan::Open(std::move(core),
                                           fs,
                                           table,
                                           {.partition = options.partition,
                                            .columns = options.columns,
                                            .where = options.where,
                                            .warn = options.warn,
                                            .as_of = options.as_of}));
  SKEP_RETURN_IF_ERROR(sink.start ? sink.start(scan->columns())
                                  : sink.header(NamesOfColumns(scan->columns())));
  int64_t left = options.limit.value_or(INT64_MAX);
  return PassRows(*scan, sink, &left);
}

absl::Status ReadSplits(fs::FileSystem& fs,
                        std::istream& lines,
                        const ReadRowsOptions& options,
                        const RowSink& sink) {
  int64_t left = options.limit.value_or(INT64_MAX);
  std::optional<std::vector<Column>> columns;
  int64_t number = 0;
  constexpr size_t kMaxSplitBytes = 256 << 20;
  for (std::string line; left > 0 && ReadLine(lines, kMaxSplitBytes, &line);) {
    const std::string place = "line " + std::to_string(++number);
    if (line.size() > kMaxSplitBytes) {
      return MakeError(ErrorReason::kInvalidRequest,
                       place + " is longer than 256 MiB; give the output of `skepctl read --splits`",
                       {{"field", "split"}});
    }
    if (TrimBlanks(line).empty()) continue;
    absl::StatusOr<Split> split = DecodeSplit(line);
    if (!split.ok()) return Annotate(split.status(), place);
    if (options.needs_row_ids && !HasRowIds(split->table.kind)) {
      return MakeError(ErrorReason::kInvalidRequest,
                       place + ": only the rows of a full-ACID table have ids; leave out --row-ids",
                       {{"field", "split"}});
    }
    SKEP_ASSIGN_OR_RETURN(const auto scan, SnapshotScan::OpenSplit(fs, *std::move(split), {}));
    if (!columns)
      SKEP_RETURN_IF_ERROR(sink.header(NamesOfColumns(columns.emplace(scan->columns()))));
    if (*columns != scan->columns()) {
      return MakeError(ErrorReason::kInvalidRequest,
                       place + ": the split has other columns than the first; read it separately",
                       {{"field", "split"}});
    }
    SKEP_RETURN_IF_ERROR(PassRows(*scan, sink, &left));
  }
  if (lines.bad()) return absl::DataLossError("cannot read the splits to their end");
  return columns ? absl::OkStatus() : sink.header({});
}

std::string JsonLine(const std::vector<std::string>& columns, const TextRow& row) {
  std::string line = "{";
  for (size_t i = 0; i < columns.size(); ++i) {
    if (i > 0) line.push_back(',');
    AppendJsonString(columns[i], &line);
    line.append(":").append(row.values[i]);
  }
  line.push_back('}');
  return line;
}

std::string JsonLineWithRowId(const std::vector<std::string>& columns, const TextRow& row) {
  std::string line = RowIdPrefix(row.partition, row.write_id, row.bucket, row.row_id);
  line.append(JsonLine(columns, row)).push_back('}');
  return line;
}

}  // namespace skep::client
