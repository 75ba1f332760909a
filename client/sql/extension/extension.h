#pragma once

// What Skep needs of DuckDB beyond its C API. The implementation uses DuckDB's classes, so it must
// be linked with DuckDB. It is a shared library of its own, which lets programs load both late.

#include <duckdb.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace skep::sql {

// Inclusive, and in the units of format::KeySet.
struct KeyRange {
  int64_t low = INT64_MIN;
  int64_t high = INT64_MAX;
};

// No result may depend on these.
struct ColumnEstimate {
  std::optional<KeyRange> range;
  int64_t distinct = 0;  // 0: unknown
  int64_t string_bytes = 32;
};

// Takes the keys from which a join builds its hash table. Thread-safe.
class KeySink {
 public:
  virtual ~KeySink() = default;
  virtual void Add(std::span<const int64_t> integers,
                   std::span<const std::string_view> strings,
                   bool null) = 0;
};

// A scan in DuckDB's plan. Columns are numbered as the table function declared them.
class PlannedScan {
 public:
  virtual ~PlannedScan() = default;

  virtual duckdb_logical_type TypeOf(idx_t column) const = 0;
  virtual int64_t EstimateRows() const = 0;
  virtual ColumnEstimate EstimateColumn(idx_t column) = 0;
  // Whether a second scan is sure to return the same rows.
  virtual bool IsRepeatable() const = 0;

  // The plan needs no row whose value is null or outside the range.
  virtual void RestrictToRange(idx_t column, KeyRange range) = 0;
  // The plan needs only rows with the keys that the sink gets before the first row is asked for.
  // Returns null if the scan has no use for them.
  virtual std::shared_ptr<KeySink> RestrictToKeys(idx_t column) = 0;
  // The plan needs only the number of rows. Each row then stands for as many as its first column,
  // an INTEGER, says.
  virtual void RestrictToCounts() = 0;
};

// Strings that many vectors share. DuckDB hashes and tests each of them only once.
class SharedDictionary {
 public:
  virtual ~SharedDictionary() = default;
  virtual duckdb_vector entries() = 0;
  // Makes `vector` refer to the entries, and returns its `count` indexes to be filled.
  virtual sel_t* Attach(duckdb_vector vector, idx_t count) = 0;
};

// Runs on the thread of the query, and returns whether that is to go on.
using ChunkDelivery = std::function<bool()>;
// Is given flat vectors, on several threads at once unless the query has an order.
using ChunkReader = std::function<ChunkDelivery(duckdb_data_chunk)>;

struct Extension {
  // The version of DuckDB whose classes it knows.
  std::string_view duckdb_version;
  // Lets the optimizer work with a table function whose bind data is a PlannedScan. Must precede
  // the function's registration.
  void (*optimize_scans)(duckdb_connection connection, duckdb_table_function function);
  std::unique_ptr<SharedDictionary> (*new_dictionary)(idx_t entries);
  // Lets the strings of `vector` point into memory that `owner` holds.
  void (*keep_alive)(duckdb_vector vector, std::shared_ptr<const void> owner);
  // Returns DuckDB's error, if there is one. Deliveries keep their order.
  std::optional<std::string> (*run_query)(duckdb_connection connection,
                                          const std::string& sql,
                                          const ChunkReader& read);
};

}  // namespace skep::sql

extern "C" const skep::sql::Extension* SkepDuckdbExtension();
