#pragma once

// What `skepctl read` prints: rows of a table in a transaction's snapshot.

#include <cstdint>
#include <functional>
#include <iosfwd>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "client/session/transaction_core.h"
#include "skep/rows.h"
#include "storage/base/warnings.h"
#include "storage/fs/file_system.h"
#include "storage/model/hive_type.h"
#include "storage/model/names.h"
#include "storage/table/scan.h"

namespace skep::client {

struct ReadRowsOptions {
  std::string partition;             // canonical name; empty: all
  std::vector<std::string> columns;  // empty: all, partition columns last
  std::vector<Condition> where;      // joined by AND
  std::optional<int64_t> limit;      // at most so many rows
  // Called for each file that is not read although it may hold rows.
  Warnings warn = {};
  bool needs_row_ids = false;  // also refuses the splits of a table that is not full ACID
  std::optional<HistoryPoint> as_of = {};
};

struct RowSink {
  std::function<absl::Status(const std::vector<Column>&)> start;  // called once, before the rows
  // Gets the rows' partition too. An error ends the read and is its result.
  std::function<absl::Status(table::ScanBatch, const std::string&)> batch;
};

// `fs` and `core` are used during the call only. Errors: those of TableReader, and the sink's.
absl::Status ReadRows(std::shared_ptr<TransactionCore> core,
                      fs::FileSystem& fs,
                      const TableName& table,
                      const ReadRowsOptions& options,
                      const RowSink& sink);

// The same for the splits in `lines`, which must have the same columns. Of `options` only `limit`
// and `needs_row_ids` are used.
absl::Status ReadSplits(fs::FileSystem& fs,
                        std::istream& lines,
                        const ReadRowsOptions& options,
                        const RowSink& sink);

}  // namespace skep::client
