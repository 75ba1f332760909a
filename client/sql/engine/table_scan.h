#pragma once

// The table function through which DuckDB reads Skep's tables.

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>
#include <absl/synchronization/mutex.h>

#include "client/sql/engine/duckdb_api.h"
#include "client/table/history/table_changes.h"
#include "client/table/split.h"
#include "storage/format/data_format.h"
#include "storage/fs/file_system.h"
#include "storage/table/scan_cache.h"

namespace skep::sql {

// `hive_table(N)` reads the Nth scan of the statement. It has the table's columns and these:
inline constexpr std::string_view kScanFunction = "hive_table";
inline constexpr std::string_view kPartitionColumn = "#partition";  // index into `partitions`
inline constexpr std::string_view kRowIdColumns[] = {"#writeid", "#bucketid", "#rowid"};
inline constexpr std::string_view kFileColumn = "#file";  // a URI

// One occurrence of a table in a statement.
struct TableScan {
  client::TableInfo table;
  std::vector<Column> columns = {};  // partition columns last
  // These leave out rows where that saves work. DuckDB filters them all the same.
  std::vector<client::Condition> where = {};
  std::vector<std::string> partition_queries = {};  // for ChoosePartitions
  bool needs_rows = true;
  bool null_extended = false;  // by an outer join
  int64_t min_write_id = 0;    // older rows are not needed

  // With either, `table` is as of then.
  std::optional<HistoryPoint> as_of = {};
  std::optional<client::VersionRange> changes = {};

  // Read in place of the table if set. Each row's `rowid` is its index.
  format::BatchPtr rows = {};

  // Planned before the statement writes, so that it does not read its own rows.
  std::vector<client::Split> splits = {};
  std::vector<std::string> partitions = {};      // of the splits, sorted
  std::shared_ptr<table::ScanCache> cache = {};  // may be null
  std::shared_ptr<fs::FileSystem> files = {};    // if set, the splits are read through it
  int64_t unfiltered_rows = 0;
  int64_t estimated_rows = 0;   // after `where`, as far as is known
  bool has_statistics = false;  // both come from them
};

struct ScanProgress {
  int64_t rows = 0;
  int64_t splits_done = 0;
  int64_t splits = 0;
};

// Each of DuckDB's threads reads whole splits.
class ScanFunction {
 public:
  explicit ScanFunction(fs::FileSystem& fs) : fs_(fs) {}

  // This object must outlive the database.
  bool Register(duckdb_connection connection);
  // `scans` must stay unchanged while the query runs. If it is `seeded`, neither the cache nor the
  // plan decides which rows it meets.
  void StartQuery(const std::deque<TableScan>* scans, bool seeded);
  // The first error of a scan since StartQuery. DuckDB would keep only its message.
  absl::Status status() const;
  std::set<std::string> TakeWarnings();
  // Thread-safe.
  ScanProgress progress() const { return {rows_, splits_done_, splits_}; }

 private:
  struct Shared;
  struct Cursor;

  static void Bind(duckdb_bind_info info);
  static void Init(duckdb_init_info info);
  static void Produce(duckdb_function_info info, duckdb_data_chunk output);
  // Leaves the cursor without a batch at the end.
  absl::Status Advance(Shared& shared, Cursor& cursor);

  fs::FileSystem& fs_;
  const std::deque<TableScan>* scans_ = nullptr;
  bool seeded_ = false;
  std::atomic<int64_t> rows_ = 0;
  std::atomic<int64_t> splits_done_ = 0;
  std::atomic<int64_t> splits_ = 0;
  mutable absl::Mutex mutex_;
  absl::Status status_ ABSL_GUARDED_BY(mutex_);
  std::set<std::string> warnings_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace skep::sql
