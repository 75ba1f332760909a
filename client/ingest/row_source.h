#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/ingest/reading/column_types.h"
#include "client/ingest/reading/nulls.h"
#include "client/ingest/source_options.h"
#include "client/ingest/text_input.h"
#include "storage/format/data_format.h"

namespace skep::ingest {

// How much of a stream decides its column types, and how much of any text its conventions.
inline constexpr size_t kInferenceSampleBytes = 16 << 20;
inline constexpr size_t kConventionSampleBytes = 1 << 20;
// Rows times fields. A field that the input leaves out takes memory too.
inline constexpr int64_t kMaxBatchFields = 4'000'000;

// At all levels, with the value itself.
int64_t CountFields(const HiveType& type);

struct Target {
  std::vector<Column> columns;   // the table's, then its partition columns
  size_t data_columns = 0;       // how many come before the partition columns
  bool fixed_partition = false;  // the input does not need the partition columns
  // A column that the input lacks keeps its values, so all rows must have the same columns.
  bool merging = false;
  std::vector<int> defaulted = {};  // the data columns that have a DEFAULT, ascending
  std::vector<int> supplied = {};   // the columns that the input's path has values for

  bool IsSupplied(size_t column) const {
    return std::ranges::count(supplied, static_cast<int>(column)) > 0;
  }

  friend bool operator==(const Target&, const Target&) = default;
};

// What the files of one load share.
struct LoadState {
  // For a new table: its fields in the order of the input, and each column's conventions.
  std::vector<std::string> fields = {};
  std::vector<Convention> conventions = {};
  bool keeps_spellings = false;  // the types may have been inferred from other rows
  EarlierNulls nulls = {};
};

// With `fixed_partition` and `merging` unset. Errors: kOperationNotAllowed for a view.
absl::StatusOr<Target> TargetOf(const client::TableDescription& table);

// Where the rows of a batch came from.
struct RowPlaces {
  std::string prefix;  // "orders.csv, line "
  std::vector<int64_t> numbers;

  std::string Of(int64_t row) const { return prefix + std::to_string(numbers.at(row)); }
};

// The rows of one input. Errors in it are kInvalidRequest or kValueOutOfRange and name the place.
// Thread-compatible.
class RowSource {
 public:
  virtual ~RowSource() = default;

  // Adds all that the input shows about its columns to `table`. This is called in place of Start.
  virtual absl::Status Survey(FieldEvidence& table) = 0;
  virtual absl::Status Start(const Target& target) = 0;

  // At most `max_rows` rows with all of the target's columns; nullptr at the end. A batch is empty
  // if a pipe has nothing to read yet.
  virtual absl::StatusOr<format::BatchPtr> Next(int64_t max_rows) = 0;
  // Of the last batch.
  virtual RowPlaces Places() const = 0;
  // When merging, after the first row: the target's columns that the input has, ascending.
  virtual std::vector<int> GivenColumns() const = 0;
  // After Start: whether the input has this column of the target, as far as its beginning shows.
  virtual bool HasColumn(int column) const {
    return std::ranges::count(GivenColumns(), column) > 0;
  }
  // 0 if it is not known.
  virtual int64_t bytes_read() const = 0;
};

// `input` is at the start of `path`. `fs` and `options` must outlive the source.
absl::StatusOr<std::unique_ptr<RowSource>> OpenRowSource(fs::FileSystem& fs,
                                                         const std::string& path,
                                                         std::unique_ptr<TextInput> input,
                                                         const SourceOptions& options);

// The implementations that OpenRowSource chooses from. A `delimiter` of 0 is detected.
std::unique_ptr<RowSource> MakeCsvSource(std::unique_ptr<TextInput> input,
                                         char delimiter,
                                         const SourceOptions& options);
std::unique_ptr<RowSource> MakeJsonSource(std::unique_ptr<TextInput> input,
                                          const SourceOptions& options);
absl::StatusOr<std::unique_ptr<RowSource>> OpenFileSource(fs::FileSystem& fs,
                                                          const std::string& path,
                                                          FileFormat format,
                                                          const SourceOptions& options);

}  // namespace skep::ingest
