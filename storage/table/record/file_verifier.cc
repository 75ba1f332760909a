#include "storage/table/record/file_verifier.h"

#include <algorithm>
#include <utility>

#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/format/parquet/parquet_checksums.h"
#include "storage/model/errors.h"
#include "storage/table/record/recorded_files.h"

namespace skep::table {
namespace {

bool IsRefusedValue(const absl::Status& status) {
  const ErrorReason reason = ReasonOf(status);
  return reason == ErrorReason::kNotSupported || reason == ErrorReason::kValueOutOfRange;
}

// Returns the number of rows, or 0 once there are no more that can be decoded.
absl::StatusOr<int64_t> DecodeBatch(orc::BatchStream& rows) {
  orc::Batch batch;
  const absl::StatusOr<bool> more = rows.Next(&batch);
  if (!more.ok() && !IsRefusedValue(more.status())) return more.status();
  return more.value_or(false) ? batch.length : 0;
}

}  // namespace

FileToVerify FileToVerify::OfRecord(const std::string& dir,
                                    const FileRecord& record,
                                    const std::string& relative,
                                    TableKind kind,
                                    FileFormat format) {
  return {.path = fs::JoinPath(dir, relative),
          .size = record.files.at(relative),
          .checksum = FindChecksum(record.checksums, relative),
          .is_orc = kind == TableKind::kFullAcid || format == FileFormat::kOrc,
          .may_grow = MayGrow(kind, relative)};
}

absl::StatusOr<FileVerifier> FileVerifier::Open(fs::FileSystem& fs, const FileToVerify& file) {
  FileVerifier verifier;
  SKEP_ASSIGN_OR_RETURN(verifier.file_, fs.OpenForRead(file.path));
  verifier.size_ = file.size;
  verifier.expected_ = file.checksum;
  if (file.checksum) return verifier;
  if (file.is_orc) {
    SKEP_RETURN_IF_ERROR(verifier.OpenOrc(fs, file));
    return verifier;
  }
  SKEP_ASSIGN_OR_RETURN(const auto own, FindOwnContents(*verifier.file_, file.size));
  if (own) verifier.expected_ = own->checksum;
  return verifier;
}

absl::Status FileVerifier::OpenOrc(fs::FileSystem& fs, const FileToVerify& file) {
  SKEP_ASSIGN_OR_RETURN(auto opened, fs.OpenForRead(file.path));
  auto reader = orc::OpenReader(std::move(opened), {.logical_length = file.size});
  if (!reader.ok()) {
    const bool unfinished = file.may_grow && !IsChecksumMismatch(reader.status()) &&
                            ReasonOf(reader.status()) == ErrorReason::kCorruptFile;
    return unfinished || IsRefusedValue(reader.status()) ? absl::OkStatus() : reader.status();
  }
  const orc::Tail& tail = (*reader)->tail();
  expected_ = tail.checksum;
  if (tail.rows == 0) return absl::OkStatus();
  for (size_t i = 0; i < tail.stripes.size(); ++i) {
    if (!tail.checksum || tail.stripes[i].undecoded) undecoded_.push_back(i);
  }
  bytes_per_row_ = static_cast<double>(file.size) / static_cast<double>(tail.rows);
  reader_ = *std::move(reader);
  return absl::OkStatus();
}

absl::StatusOr<int64_t> FileVerifier::Step() {
  constexpr int64_t kStepBytes = 1 << 20;
  if (!undecoded_.empty()) {
    if (rows_ == nullptr) {
      const std::vector<size_t> stripes = {undecoded_.front()};
      SKEP_ASSIGN_OR_RETURN(
          rows_, reader_->Read({.stripes = stripes, .acid_runs = true, .dictionaries = true}));
    }
    SKEP_ASSIGN_OR_RETURN(const int64_t rows, DecodeBatch(*rows_));
    if (rows == 0) {
      rows_.reset();
      undecoded_.pop_front();
    }
    return static_cast<int64_t>(
        std::min(static_cast<double>(rows) * bytes_per_row_, static_cast<double>(size_)));
  }
  const int64_t count = std::min(kStepBytes, size_ - position_);
  SKEP_RETURN_IF_ERROR(fs::ReadBlocks(*file_, position_, count, [&](std::string_view block) {
    checksum_ = Crc32c(block, checksum_);
    return absl::OkStatus();
  }));
  position_ += count;
  if (done() && expected_.value_or(checksum_) != checksum_) return ChecksumMismatch(file_->path());
  return count;
}

absl::StatusOr<uint32_t> VerifyFile(fs::FileSystem& fs,
                                    const FileToVerify& file,
                                    const fs::Poll& poll) {
  SKEP_ASSIGN_OR_RETURN(FileVerifier verifier, FileVerifier::Open(fs, file));
  while (!verifier.done()) {
    if (poll) SKEP_RETURN_IF_ERROR(poll());
    SKEP_RETURN_IF_ERROR(verifier.Step().status());
  }
  return verifier.checksum();
}

std::optional<fs::ExpectedContents> OwnContents(const orc::Tail& tail) {
  if (!tail.checksum) return std::nullopt;
  return fs::ExpectedContents{static_cast<int64_t>(tail.file_length), *tail.checksum};
}

absl::StatusOr<std::optional<fs::ExpectedContents>> ReadOwnContents(fs::FileSystem& fs,
                                                                    const std::string& path,
                                                                    std::optional<int64_t> size) {
  SKEP_ASSIGN_OR_RETURN(const auto file, fs.OpenForRead(path));
  const absl::StatusOr<orc::Tail> tail = orc::ReadTail(*file, size.value_or(file->size()));
  if (IsRefusedValue(tail.status())) return std::nullopt;
  SKEP_RETURN_IF_ERROR(tail.status());
  return OwnContents(*tail);
}

absl::StatusOr<std::optional<fs::ExpectedContents>> FindOwnContents(
    const fs::RandomAccessFile& file, int64_t size) {
  if (size == file.size()) {
    SKEP_ASSIGN_OR_RETURN(const auto of_parquet, format::ReadParquetContents(file));
    if (of_parquet) return of_parquet;
  }
  const absl::StatusOr<orc::Tail> tail = orc::ReadTail(file, size);
  if (tail.ok()) return OwnContents(*tail);
  const bool is_not_orc =
      ReasonOf(tail.status()) == ErrorReason::kCorruptFile && !IsChecksumMismatch(tail.status());
  if (is_not_orc || IsRefusedValue(tail.status())) return std::nullopt;
  return tail.status();
}

absl::Status CompareWithOwnContents(fs::FileSystem& fs,
                                    const std::string& path,
                                    const fs::ExpectedContents& found) {
  SKEP_ASSIGN_OR_RETURN(const auto file, fs.OpenForRead(path));
  SKEP_ASSIGN_OR_RETURN(const auto own, FindOwnContents(*file, found.size));
  return own && own->checksum != found.checksum ? ChecksumMismatch(path) : absl::OkStatus();
}

std::string PathBelow(const std::string& dir, const std::string& path) {
  return path.substr(dir.size() + (dir.ends_with('/') ? 0 : 1));
}

bool ContradictsRecord(const FileRecord& record,
                       const std::string& relative,
                       const fs::ExpectedContents& found) {
  const std::optional<fs::ExpectedContents> recorded = RecordedContents(record, relative);
  return recorded && recorded->size == found.size && recorded->checksum != found.checksum;
}

std::optional<fs::ExpectedContents> RecordedContents(const FileRecord& record,
                                                     const std::string& relative) {
  const std::optional<uint32_t> checksum = FindChecksum(record.checksums, relative);
  if (!checksum) return std::nullopt;
  return fs::ExpectedContents{record.files.at(relative), *checksum};
}

}  // namespace skep::table
