#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/sql/engine/table_scan.h"
#include "client/sql/engine/vectors.h"
#include "storage/table/rows/row_spool.h"

namespace skep::sql {

// A query in DuckDB's SQL.
struct Plan {
  std::string sql;
  std::vector<Column> columns = {};  // of the result
  std::deque<TableScan> scans = {};
};

// Some rows of a result. Valid during the call that gets them.
struct Chunk {
  idx_t size = 0;
  std::vector<VectorReader> columns;
};

using ChunkAction = std::function<absl::Status()>;
// Converts a chunk, on several threads at once unless the query has an order. Returns what the
// thread that runs the query is to do with the converted rows.
using ChunkConverter = std::function<absl::StatusOr<ChunkAction>(const Chunk&)>;

// The error for an allocation that the system has refused.
absl::Status OutOfMemory();

// An embedded DuckDB that holds no data. Thread-compatible, except where noted.
class Engine {
 public:
  // `fs` must outlive the engine.
  static absl::StatusOr<std::unique_ptr<Engine>> Open(fs::FileSystem& fs);

  // Returns the SQL name of a function that runs `kernel`. The label and the types must identify
  // the kernel: a second definition returns the first.
  std::string DefineFunction(const std::string& label,
                             const std::vector<HiveType>& parameters,
                             const HiveType& result,
                             Kernel kernel,
                             Shortcut shortcut = Shortcut::kNone);

  // Streams the result. A query with a seeded random value runs on one thread and without the
  // cache, so that each run meets the same rows in the same order. A query that runs out of memory
  // before its first row is repeated on one thread. Errors: those of the scans and of `convert`;
  // kValueOutOfRange for a value that cannot be computed; CANCELLED after Interrupt.
  absl::Status Run(const Plan& plan, const ChunkConverter& convert);
  // Returns the first row of a query with primitive columns.
  absl::StatusOr<std::vector<std::optional<Scalar>>> FirstRow(const Plan& plan);

  // These two are thread-safe.
  void Interrupt() { duckdb_interrupt(*connection_); }
  ScanProgress progress() const { return scans_.progress(); }
  // About the files that were read since the last call.
  std::set<std::string> TakeWarnings() { return scans_.TakeWarnings(); }

 private:
  struct Function {
    std::string name;
    std::vector<HiveType> parameters;
    HiveType result;
    Kernel kernel;
    Shortcut shortcut;
  };

  explicit Engine(fs::FileSystem& fs) : scans_(fs) {}
  static void CallFunction(duckdb_function_info info,
                           duckdb_data_chunk input,
                           duckdb_vector output);
  absl::Status RunOnce(const Plan& plan,
                       bool seeded,
                       const ChunkConverter& convert,
                       bool* delivered);
  // Sets the number of threads to 1, or back to what it was.
  absl::Status UseOneThread(bool one);
  absl::Status ErrorOf(std::string_view message) const;

  table::ScratchDirectory scratch_;
  // DuckDB makes this directory when an operator spills, and opens it to all users.
  const absl::StatusOr<std::string> spill_ = scratch_.NewFileName();
  ScanFunction scans_;
  std::map<std::string, Function> functions_;  // by label and types
  std::string usual_threads_;                  // empty unless UseOneThread has changed them
  Owned<duckdb_database, duckdb_close> database_;
  Owned<duckdb_connection, duckdb_disconnect> connection_;
};

// Converts `rows` of the chunk, starting at column `first`. Errors: kValueOutOfRange.
absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> ToBatch(const Chunk& chunk,
                                                            size_t first,
                                                            const std::vector<Column>& columns,
                                                            std::span<const idx_t> rows);
absl::StatusOr<std::shared_ptr<arrow::RecordBatch>> ToBatch(const Chunk& chunk,
                                                            const std::vector<Column>& columns);

}  // namespace skep::sql
