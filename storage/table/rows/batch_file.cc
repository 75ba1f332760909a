#include "storage/table/rows/batch_file.h"

#include <arrow/io/interfaces.h>
#include <arrow/ipc/api.h>

#include "storage/base/status_macros.h"
#include "storage/format/arrow_files.h"

namespace skep::table {
namespace {

// Above the nesting of any Hive type, in which a map takes two of Arrow's levels.
constexpr int kMaxArrowDepth = 256;

}  // namespace

absl::Status WriteBatchFile(fs::FileSystem& fs,
                            const std::string& path,
                            const std::function<absl::Status(const BatchSink&)>& produce) {
  SKEP_ASSIGN_OR_RETURN(const std::shared_ptr<fs::WritableFile> file, fs.Create(path));
  const auto stream = format::AsArrowStream(file);
  arrow::ipc::IpcWriteOptions options;
  options.max_recursion_depth = kMaxArrowDepth;
  options.use_threads = false;
  SKEP_RETURN_IF_ERROR(produce([&](const format::BatchPtr& rows) {
    return format::FileStatus(path, arrow::ipc::SerializeRecordBatch(*rows, options, stream.get()));
  }));
  return file->Close();
}

absl::StatusOr<BatchFileReader> BatchFileReader::Open(fs::FileSystem& fs,
                                                      const std::string& path,
                                                      std::shared_ptr<arrow::Schema> schema) {
  BatchFileReader reader;
  reader.path_ = path;
  reader.schema_ = std::move(schema);
  SKEP_ASSIGN_OR_RETURN(reader.file_, format::OpenArrowFile(fs, path));
  return reader;
}

absl::StatusOr<format::BatchPtr> BatchFileReader::Next() {
  SKEP_ASSIGN_OR_RETURN(const auto message,
                        format::FileStatus(path_, arrow::ipc::ReadMessage(file_.get())));
  if (message == nullptr) return nullptr;
  arrow::ipc::IpcReadOptions options;
  options.max_recursion_depth = kMaxArrowDepth;
  options.use_threads = false;
  const arrow::ipc::DictionaryMemo no_dictionaries;
  return format::FileStatus(
      path_, arrow::ipc::ReadRecordBatch(*message, schema_, &no_dictionaries, options));
}

}  // namespace skep::table
