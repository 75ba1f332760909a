#pragma once

// Iceberg's data and position-delete files in Parquet.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <absl/status/statusor.h>
#include <arrow/type_fwd.h>

#include "client/iceberg/state.h"
#include "client/iceberg/target_files.h"

namespace parquet::arrow {
class FileWriter;
}  // namespace parquet::arrow

namespace skep::iceberg {

inline constexpr int32_t kDeletedPathFieldId = 2147483546;

// The destructor removes a file that was not closed. Thread-compatible.
class ParquetFileWriter {
 public:
  static absl::StatusOr<std::unique_ptr<ParquetFileWriter>> Create(
      TargetFiles& target, const std::vector<Field>& fields);
  ~ParquetFileWriter();

  // One array for each field, as ToIceberg returns it.
  absl::Status Append(int64_t rows, arrow::ArrayVector columns);
  // The result has no snapshot yet.
  absl::StatusOr<DataFile> Close();

 private:
  friend absl::StatusOr<ContentFile> WriteDeleteFile(TargetFiles&,
                                                     const ContentFile&,
                                                     const std::vector<int64_t>&);
  ParquetFileWriter() = default;
  absl::Status Open(TargetFiles& target, const arrow::FieldVector& fields, std::string_view suffix);

  std::vector<Field> fields_;
  std::shared_ptr<arrow::Schema> schema_;
  std::shared_ptr<fs::WritableFile> file_;  // shared with the writer's stream
  std::unique_ptr<parquet::arrow::FileWriter> writer_;
  std::string full_path_;
  int64_t group_bytes_ = 0;
  DataFile result_;
};

// `positions` ascend.
absl::StatusOr<ContentFile> WriteDeleteFile(TargetFiles& target,
                                            const ContentFile& data,
                                            const std::vector<int64_t>& positions);

// Passes on all rows, with the Arrow types that they were written in.
absl::Status ReadParquetFile(fs::FileSystem& fs,
                             const std::string& path,
                             const std::function<absl::Status(const arrow::RecordBatch&)>& consume);

}  // namespace skep::iceberg
