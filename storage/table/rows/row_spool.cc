#include "storage/table/rows/row_spool.h"

#include <cerrno>
#include <cstdlib>
#include <system_error>
#include <utility>

#include <arrow/record_batch.h>
#include <arrow/util/byte_size.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/arrow_status.h"
#include "storage/model/errors.h"

namespace skep::table {

ScratchDirectory::~ScratchDirectory() {
  if (!path_.empty()) fs_.RemoveTree(path_).IgnoreError();
}

absl::StatusOr<std::string> ScratchDirectory::Path() {
  if (!path_.empty()) return path_;
  const char* const chosen =
      std::getenv("TMPDIR");  // NOLINT(concurrency-mt-unsafe): nothing sets it
  const std::string parent = chosen != nullptr && *chosen == '/' ? chosen : "/tmp";
  std::string path = fs::JoinPath(parent, "skep-rows-XXXXXX");
  if (::mkdtemp(path.data()) != nullptr) return path_ = path;
  return MakeError(ErrorReason::kStorageUnwritable,
                   "cannot make a directory for temporary rows in " + Printable(parent) + ": " +
                       std::generic_category().message(errno) + "; set TMPDIR to another directory",
                   {{"path", parent}});
}

absl::StatusOr<std::string> ScratchDirectory::NewFileName() {
  SKEP_ASSIGN_OR_RETURN(const std::string directory, Path());
  return fs::JoinPath(directory, std::to_string(files_++));
}

absl::Status RowSpool::Add(const format::BatchPtr& rows) {
  constexpr int64_t kArrayBytes = 512;  // what even an empty array takes
  if (rows->num_rows() == 0) return absl::OkStatus();
  // Concatenation copies; a slice would keep the caller's whole batch in memory.
  SKEP_ASSIGN_OR_RETURN(newest_.emplace_back(),
                        format::FromArrow(arrow::ConcatenateRecordBatches({rows})));
  schema_ = rows->schema();
  rows_ += rows->num_rows();
  newest_bytes_ +=
      arrow::util::TotalBufferSize(*newest_.back()) + kArrayBytes * rows->num_columns();
  if (newest_bytes_ <= memory_) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(files_.emplace_back(), scratch_.NewFileName());
  newest_bytes_ = 0;
  return WriteBatchFile(scratch_.fs(), files_.back(), [&](const BatchSink& sink) {
    for (const format::BatchPtr& batch : std::exchange(newest_, {}))
      SKEP_RETURN_IF_ERROR(sink(batch));
    return absl::OkStatus();
  });
}

absl::Status RowSpool::ForEach(const BatchSink& sink) const {
  for (const std::string& path : files_) {
    SKEP_ASSIGN_OR_RETURN(BatchFileReader file,
                          BatchFileReader::Open(scratch_.fs(), path, schema_));
    while (true) {
      SKEP_ASSIGN_OR_RETURN(const format::BatchPtr rows, file.Next());
      if (rows == nullptr) break;
      SKEP_RETURN_IF_ERROR(sink(rows));
    }
  }
  for (const format::BatchPtr& rows : newest_) SKEP_RETURN_IF_ERROR(sink(rows));
  return absl::OkStatus();
}

void RowSpool::Clear() {
  // One that stays goes with the directory.
  for (const std::string& path : std::exchange(files_, {}))
    scratch_.fs().RemoveFile(path).IgnoreError();
  newest_.clear();
  newest_bytes_ = rows_ = 0;
}

}  // namespace skep::table
