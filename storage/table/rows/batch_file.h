#pragma once

// Temporary files of rows: Arrow IPC record batches without a schema.

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include <absl/status/statusor.h>
#include <arrow/io/type_fwd.h>

#include "storage/format/data_format.h"

namespace skep::table {

using BatchSink = std::function<absl::Status(const format::BatchPtr&)>;

// Writes the batches that `produce` passes on.
absl::Status WriteBatchFile(fs::FileSystem& fs,
                            const std::string& path,
                            const std::function<absl::Status(const BatchSink&)>& produce);

class BatchFileReader {
 public:
  static absl::StatusOr<BatchFileReader> Open(fs::FileSystem& fs,
                                              const std::string& path,
                                              std::shared_ptr<arrow::Schema> schema);
  // Returns null at the end.
  absl::StatusOr<format::BatchPtr> Next();

 private:
  std::string path_;
  std::shared_ptr<arrow::Schema> schema_;
  std::shared_ptr<arrow::io::RandomAccessFile> file_;
};

}  // namespace skep::table
