#include "client/table/read_rows.h"

#include <istream>
#include <utility>

#include <arrow/api.h>

#include "client/table/snapshot_scan.h"
#include "storage/base/read_line.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

// Stops when `*left` reaches zero.
absl::Status PassRows(SnapshotScan& scan, const RowSink& sink, int64_t* left) {
  while (*left > 0) {
    SKEP_ASSIGN_OR_RETURN(const std::optional<SnapshotBatch> next, scan.Next());
    if (!next) break;
    table::ScanBatch& batch = *next->batch;
    batch.rows = batch.rows->Slice(0, *left);
    *left -= batch.rows->num_rows();
    SKEP_RETURN_IF_ERROR(sink.batch(std::move(batch), next->partition));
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
                                            .row_ids = options.needs_row_ids,
                                            .as_of = options.as_of}));
  SKEP_RETURN_IF_ERROR(sink.start(scan->columns()));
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
      return MakeError(
          ErrorReason::kInvalidRequest,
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
    SKEP_ASSIGN_OR_RETURN(
        const auto scan,
        SnapshotScan::OpenSplit(fs, *std::move(split), {.row_ids = options.needs_row_ids}));
    if (!columns) SKEP_RETURN_IF_ERROR(sink.start(columns.emplace(scan->columns())));
    if (*columns != scan->columns()) {
      return MakeError(ErrorReason::kInvalidRequest,
                       place + ": the split has other columns than the first; read it separately",
                       {{"field", "split"}});
    }
    SKEP_RETURN_IF_ERROR(PassRows(*scan, sink, &left));
  }
  if (lines.bad()) return absl::DataLossError("cannot read the splits to their end");
  return columns ? absl::OkStatus() : sink.start({});
}

}  // namespace skep::client
