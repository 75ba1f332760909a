#include "storage/table/trial_write.h"

#include <algorithm>
#include <memory>
#include <string>

#include <arrow/record_batch.h>

#include "storage/base/status_macros.h"
#include "storage/format/arrow_status.h"

namespace skep::table {
namespace {

class DiscardedFile final : public fs::WritableFile {
 public:
  absl::Status Append(std::string_view bytes) override {
    size_ += std::ssize(bytes);
    return absl::OkStatus();
  }
  int64_t size() const override { return size_; }
  absl::Status Sync() override { return absl::OkStatus(); }
  void KeepUnclosed() override {}
  absl::Status Close() override { return absl::OkStatus(); }

 private:
  int64_t size_ = 0;
};

// Accepts every write and stays empty.
class DiscardingFileSystem final : public fs::FileSystem {
 public:
  using Path = const std::string&;

  absl::StatusOr<std::unique_ptr<fs::WritableFile>> Create(Path /*path*/) override {
    return std::make_unique<DiscardedFile>();
  }
  absl::StatusOr<std::vector<fs::DirEntry>> List(Path dir) override {
    return absl::NotFoundError(dir);
  }
  absl::StatusOr<fs::FileInfo> Stat(Path path) override { return absl::NotFoundError(path); }
  absl::StatusOr<std::unique_ptr<fs::RandomAccessFile>> OpenForRead(Path path) override {
    return absl::NotFoundError(path);
  }
  absl::Status CreateDirectories(Path /*dir*/) override { return absl::OkStatus(); }
  absl::Status RenameNoReplace(Path /*from*/, Path /*to*/) override { return absl::OkStatus(); }
  absl::Status RemoveFile(Path /*path*/) override { return absl::OkStatus(); }
  absl::Status RemoveTree(Path /*path*/) override { return absl::OkStatus(); }
  absl::Status SyncDirectory(Path /*dir*/) override { return absl::OkStatus(); }
  absl::StatusOr<std::string> Canonical(Path path) override { return path; }
};

// ORC and Parquet store every value of the other types.
bool HasTimestampOrUnion(const HiveType& type) {
  return type.kind == TypeKind::kTimestamp || type.kind == TypeKind::kTimestampLocalTz ||
         type.kind == TypeKind::kUnion || std::ranges::any_of(type.children, HasTimestampOrUnion);
}

}  // namespace

absl::Status TrialWrite(FileFormat format,
                        const Properties& properties,
                        const std::vector<Column>& columns,
                        const format::BatchPtr& rows) {
  const bool columnar = format == FileFormat::kOrc || format == FileFormat::kParquet;
  std::vector<Column> tried;
  std::vector<int> positions;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (columnar && !HasTimestampOrUnion(columns[i].type)) continue;
    tried.push_back(columns[i]);
    positions.push_back(static_cast<int>(i));
  }
  if (tried.empty()) return absl::OkStatus();
  DiscardingFileSystem nowhere;
  SKEP_ASSIGN_OR_RETURN(const auto files, format::MakeDataFormat(nowhere, format, properties));
  SKEP_ASSIGN_OR_RETURN(const auto writer, files->CreateWriter("/a new file", tried));
  SKEP_ASSIGN_OR_RETURN(const format::BatchPtr part,
                        format::FromArrow(rows->SelectColumns(positions)));
  return writer->Append(part);
}

}  // namespace skep::table
