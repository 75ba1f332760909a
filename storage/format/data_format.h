#pragma once

// The interface to data files that hold plain rows: those of insert-only and external tables, and
// the input of `skepctl ingest`. Batches have the types of vocabulary.h.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>
#include <arrow/type_fwd.h>

#include "storage/fs/file_system.h"
#include "storage/model/hive_type.h"
#include "storage/model/table.h"

namespace skep::format {

using BatchPtr = std::shared_ptr<arrow::RecordBatch>;

inline constexpr int64_t kReadBatchRows = 16384;
// What the open files of one statement may buffer by default, however many partitions it writes to.
inline constexpr uint64_t kWriteMemory = 256 << 20;

// What another decoder must know to read a Parquet or Avro file as Skep does (stored_time.h).
struct FileTraits {
  std::optional<int64_t> rows = {};
  std::optional<std::string> zone = {};  // empty: the table's; unset: timestamps are not shifted
  bool legacy_zone = false;
  bool hybrid_dates = false;
  bool hybrid_timestamps = false;
  bool hybrid_instants = false;
};

// Thread-compatible.
class RowReader {
 public:
  virtual ~RowReader() = default;

  // The file's own columns, with lower-case names; for text and JSON, the table's.
  virtual const std::vector<Column>& columns() const = 0;
  // Must be called once before Next. Batches have at least the columns in `names`.
  virtual absl::Status Start(const std::vector<std::string>& names) = 0;
  // Returns nullptr at the end. Errors: kCorruptFile, kValueOutOfRange, each naming the file.
  virtual absl::StatusOr<BatchPtr> Next() = 0;
  // Why the rows so far may not be what the user expects, as what follows the file's name; or
  // empty.
  virtual std::string warning() const { return ""; }
  virtual FileTraits traits() const { return {}; }
};

// The destructor removes a file that was not closed. Thread-compatible.
class RowWriter {
 public:
  virtual ~RowWriter() = default;

  // Errors: kValueOutOfRange, naming column and row, for a value that the format cannot store.
  virtual absl::Status Append(const BatchPtr& rows) = 0;
  // Syncs the file, but not its directory.
  virtual absl::Status Close() = 0;
};

// One table's file format with its settings. It must outlive its readers and writers, and its
// writers must be used on one thread because they share a memory budget.
class DataFormat {
 public:
  virtual ~DataFormat() = default;

  // Errors: NOT_FOUND, kCorruptFile, kNotSupported.
  virtual absl::StatusOr<std::unique_ptr<RowReader>> OpenReader(
      const std::string& path, const std::vector<Column>& table_columns) = 0;
  // Errors: kNotSupported for a column type or table setting that cannot be written.
  virtual absl::StatusOr<std::unique_ptr<RowWriter>> CreateWriter(
      const std::string& path, const std::vector<Column>& columns) = 0;

  // Files with the same non-empty key can be merged without changing a value, whatever the table's
  // schema is. The key of a file in any other format is empty.
  virtual absl::StatusOr<std::string> MergeKey(const std::string& path) = 0;
  // Writes the rows of `inputs` to a new, synced file and checks that it has them all. `poll` is
  // called before each input, and an error from it ends the merge.
  using Poll = std::function<absl::Status()>;
  virtual absl::Status Merge(const std::vector<std::string>& inputs,
                             const std::string& output,
                             const Poll& poll) = 0;
};

// `fs` must outlive the result. A format that Skep cannot decode refuses readers and writers with
// kNotSupported and merges nothing. Errors: kInvalidRequest for a bad property value.
absl::StatusOr<std::unique_ptr<DataFormat>> MakeDataFormat(fs::FileSystem& fs,
                                                           FileFormat format,
                                                           const Properties& properties,
                                                           uint64_t write_memory = kWriteMemory);

// The format that a file's first bytes show: kText if there is no known signature.
FileFormat DetectFormat(std::string_view first_bytes);

}  // namespace skep::format
