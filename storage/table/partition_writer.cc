#include "storage/table/partition_writer.h"

#include <utility>

#include <arrow/api.h>
#include <fmt/format.h>

#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/file_errors.h"
#include "storage/fs/checksum.h"
#include "storage/model/errors.h"
#include "storage/table/placeholder_base.h"
#include "storage/table/plain_files.h"
#include "storage/table/record/file_verifier.h"

namespace skep::table {
namespace {

constexpr int32_t kInsert = 0;
constexpr int32_t kDelete = 2;
constexpr size_t kDeleteRunsPerBatch = 16384;
constexpr std::string_view kAcidVersion = "2";

void AddSummary(const orc::FileSummary& file, WriteSummary* summary) {
  summary->inserted += file.stats.inserts;
  summary->deleted += file.stats.deletes;
  summary->bytes += file.bytes;
  ++summary->files;
}

absl::Status MixedLoadError() {
  return MakeError(ErrorReason::kOperationNotAllowed,
                   "one statement cannot both insert rows and load files into a partition",
                   {{"operation", "load"}});
}

}  // namespace

PartitionWriter::PartitionWriter(fs::FileSystem& fs,
                                 const WriteTarget& target,
                                 const orc::WriterOptions& orc,
                                 format::DataFormat* plain_format,
                                 std::string directory)
    : fs_(fs),
      target_(target),
      orc_(orc),
      plain_format_(plain_format),
      directory_(std::move(directory)) {}

PartitionWriter::~PartitionWriter() {
  inserts_.clear();
  for (const std::string& directory : made_) {
    const absl::Status removed = fs_.RemoveTree(directory);
    // What stays belongs to an aborted write id: readers ignore it, the cleaner removes it (W-12).
    if (!removed.ok() && ReasonOf(removed) != ErrorReason::kTxnAborted) {
      Log(LogLevel::kWarn, "write.leave", {{"path", directory}, {"error", MessageOf(removed)}});
    }
  }
}

// A base hides the deltas of its own write id, also those that come after it (S-6).
absl::Status PartitionWriter::CheckNotOverwritten() {
  const std::string base = fs::JoinPath(directory_, acid::BaseDirName(target_.write_id));
  const absl::Status there = fs_.Stat(base).status();
  if (!there.ok()) return fs::IgnoreNotFound(there);
  return MakeError(ErrorReason::kOperationNotAllowed,
                   fmt::format("this transaction has overwritten {}, which would hide any further "
                               "write; commit it and use another",
                               Printable(directory_)),
                   {{"path", base}, {"operation", "write"}});
}

absl::StatusOr<std::string> PartitionWriter::MakeDirectory(acid::DirKind kind,
                                                           int32_t statement_id) {
  const bool base = kind == acid::DirKind::kBase;
  if (base) SKEP_RETURN_IF_ERROR(CheckNotOverwritten());
  if (base && target_.trino.enabled) SKEP_RETURN_IF_ERROR(PrepareFirstBase(fs_, directory_));
  std::string name;
  if (base) {
    name = acid::BaseDirName(target_.write_id);
  } else if (target_.batch) {
    name = acid::DeltaDirName(kind, target_.batch->first, target_.batch->last, {});
  } else {
    name = acid::DeltaDirName(kind, target_.write_id, target_.write_id, statement_id);
  }
  const std::string path = fs::JoinPath(directory_, name);
  const auto there = fs_.Stat(path);
  if (there.ok()) {
    return MakeError(
        ErrorReason::kAlreadyExists,
        fmt::format("{} already exists: a statement id can be used only once", Printable(path)),
        {{"name", path}});
  }
  if (!absl::IsNotFound(there.status())) return there.status();
  SKEP_RETURN_IF_ERROR(fs_.CreateDirectories(path));
  made_.push_back(path);
  return path;
}

absl::StatusOr<std::string> PartitionWriter::DataDirectory() {
  if (!data_dir_.empty()) return data_dir_;
  SKEP_ASSIGN_OR_RETURN(
      data_dir_,
      MakeDirectory(target_.overwrite ? acid::DirKind::kBase : acid::DirKind::kDelta,
                    target_.statement_id));
  return data_dir_;
}

absl::Status PartitionWriter::OpenDataFile(int32_t bucket, DataFile* file) {
  if (loaded_files_ > 0) return MixedLoadError();
  SKEP_RETURN_IF_ERROR(DataDirectory().status());
  if (plain_format_ != nullptr) {
    file->path = fs::JoinPath(data_dir_, PlainFileName(bucket));
    SKEP_ASSIGN_OR_RETURN(file->plain,
                          plain_format_->CreateWriter(file->path, target_.schema.columns));
  } else if (target_.batch) {
    file->path = fs::JoinPath(data_dir_, acid::BucketFileName(bucket));
    SKEP_ASSIGN_OR_RETURN(
        auto writer,
        orc::CreateStreamingAcidWriter(
            fs_, file->path, acid::FlushLengthFileName(file->path), target_.schema.columns, orc_));
    file->streaming = writer.get();
    file->acid = std::move(writer);
  } else {
    file->path = fs::JoinPath(data_dir_, acid::BucketFileName(bucket));
    orc::WriterOptions options = orc_;
    if (!uses_budget_) options.budget = nullptr;
    SKEP_ASSIGN_OR_RETURN(file->acid,
                          orc::CreateAcidWriter(fs_, file->path, target_.schema.columns, options));
  }
  return absl::OkStatus();
}

absl::Status PartitionWriter::Load(const std::string& source) {
  if (has_inserts_) return MixedLoadError();
  const bool acid = plain_format_ == nullptr;
  if (acid && loaded_files_ == acid::kMaxBuckets) {
    return MakeError(ErrorReason::kOperationNotAllowed,
                     "a statement can load at most 4096 files into a partition; use several",
                     {{"path", source}, {"operation", "load"}});
  }
  SKEP_RETURN_IF_ERROR(DataDirectory().status());
  const std::string path =
      fs::JoinPath(data_dir_, PlainFileName(loaded_files_++, 0, acid ? "" : source));
  SKEP_ASSIGN_OR_RETURN(const auto copy, fs::CopyAndVerify(fs_, source, path, std::nullopt));
  SKEP_RETURN_IF_ERROR(CompareWithOwnContents(fs_, source, copy));
  NoteWritten(path, copy.size);
  return absl::OkStatus();
}

absl::Status PartitionWriter::Insert(const std::shared_ptr<arrow::RecordBatch>& rows,
                                     int32_t bucket) {
  if (rows->num_rows() == 0) return absl::OkStatus();
  has_inserts_ = true;
  DataFile& file = inserts_[bucket];
  if (file.rows == 0) SKEP_RETURN_IF_ERROR(OpenDataFile(bucket, &file));
  const int64_t first = std::exchange(file.rows, file.rows + rows->num_rows());
  if (file.plain != nullptr) return file.plain->Append(rows);
  if (std::exchange(file.write_id, target_.write_id) != target_.write_id) file.next_row_id = 0;
  const orc::Batch batch{
      .length = rows->num_rows(),
      .rows = rows,
      .runs = {{.length = rows->num_rows(),
                .operation = kInsert,
                .original_write_id = target_.write_id.value(),
                .bucket = acid::EncodeBucket(bucket, target_.statement_id),
                .row_id = std::exchange(file.next_row_id, file.next_row_id + rows->num_rows()),
                .row_id_step = 1,
                .current_write_id = target_.write_id.value()}}};
  return format::RenumberRow(file.acid->Append(batch),
                             [first](int64_t row) { return row - first; });
}

absl::Status PartitionWriter::WriteOnlyFile(const std::shared_ptr<arrow::RecordBatch>& rows,
                                            WriteSummary* summary) {
  uses_budget_ = false;
  SKEP_RETURN_IF_ERROR(Insert(rows, 0));
  return CloseBucket(0, summary);
}

void PartitionWriter::Adopt(StagedFile file) {
  has_inserts_ = true;
  adopted_[target_.overwrite ? target_.statement_id : file.statement_id].push_back(std::move(file));
}

absl::Status PartitionWriter::MoveAdopted(WriteSummary* summary) {
  const bool acid = plain_format_ == nullptr;
  for (auto& [statement_id, files] : std::exchange(adopted_, {})) {
    const bool own = statement_id == target_.statement_id;
    SKEP_ASSIGN_OR_RETURN(
        const std::string directory,
        own ? DataDirectory() : MakeDirectory(acid::DirKind::kDelta, statement_id));
    SKEP_ASSIGN_OR_RETURN(
        const FileSizes moved,
        MoveStagedFiles(fs_, std::move(files), directory, target_.schema.columns, acid));
    for (const auto& [path, size] : moved) {
      NoteWritten(path, size);
      summary->bytes += size;
      ++summary->files;
    }
    if (!own && acid) unsealed_.push_back(directory);
    if (!own && !acid) SKEP_RETURN_IF_ERROR(fs_.SyncDirectory(directory));
  }
  return absl::OkStatus();
}

absl::Status PartitionWriter::Delete(const RowIds& victims) {
  for (size_t i = 0; i < victims.size(); ++i) {
    const orc::AcidKey key{victims.write_id[i], victims.bucket[i], victims.row_id[i]};
    const auto decoded = acid::DecodeBucket(key.bucket);
    const bool possible = decoded.ok() && decoded->bucket < acid::kMaxBuckets &&
                          key.original_write_id >= 0 && key.row_id >= 0;
    if (!possible) {
      return MakeError(ErrorReason::kInvalidRequest,
                       fmt::format("({},{},{}) is not a row id: give it as the reader showed it",
                                   key.original_write_id,
                                   key.bucket,
                                   key.row_id),
                       {{"field", "row_id"}});
    }
    // The file is the victim's bucket, whoever deletes it (W-6).
    if (!victims_[decoded->bucket].Insert(key) && !target_.allows_repeated_deletes)
      deleted_twice_ = key;
  }
  return absl::OkStatus();
}

absl::Status PartitionWriter::CloseBucket(int32_t bucket, WriteSummary* summary) {
  const DataFile file = std::move(inserts_.extract(bucket).mapped());
  if (file.acid != nullptr) {
    SKEP_ASSIGN_OR_RETURN(const orc::FileSummary closed, file.acid->Close());
    AddSummary(closed, summary);
    NoteWritten(file.path, closed.bytes);
    return absl::OkStatus();
  }
  SKEP_RETURN_IF_ERROR(file.plain->Close());
  SKEP_ASSIGN_OR_RETURN(const fs::FileInfo closed, fs_.Stat(file.path));
  NoteWritten(file.path, closed.size);
  summary->inserted += file.rows;
  summary->bytes += closed.size;
  ++summary->files;
  return absl::OkStatus();
}

absl::Status PartitionWriter::CloseBuckets(WriteSummary* summary) {
  while (!inserts_.empty()) SKEP_RETURN_IF_ERROR(CloseBucket(inserts_.begin()->first, summary));
  return absl::OkStatus();
}

absl::Status PartitionWriter::Flush(WriteSummary* summary) {
  for (auto& [bucket, file] : inserts_) {
    if (file.rows == file.flushed_rows) continue;
    SKEP_ASSIGN_OR_RETURN(const int64_t length, file.streaming->Flush());
    NoteWritten(file.path, length);
    summary->inserted += file.rows - file.flushed_rows;
    file.flushed_rows = file.rows;
    ++summary->files;
  }
  return std::exchange(sealed_, true) ? absl::OkStatus() : Seal(data_dir_);
}

absl::Status PartitionWriter::Close(WriteSummary* summary) {
  SKEP_RETURN_IF_ERROR(target_.overwrite ? DataDirectory().status() : CheckNotOverwritten());
  SKEP_RETURN_IF_ERROR(CloseBuckets(summary));
  SKEP_RETURN_IF_ERROR(MoveAdopted(summary));
  if (dropped_) {
    SKEP_RETURN_IF_ERROR(fs::WriteSmallFile(fs_, fs::JoinPath(data_dir_, acid::kDroppedFile), ""));
  }
  if (target_.overwrite && !has_inserts_ && loaded_files_ == 0) {
    SKEP_RETURN_IF_ERROR(
        fs::WriteSmallFile(fs_, fs::JoinPath(data_dir_, acid::kEmptyBaseFile), ""));
  }
  if (target_.overwrite && written_.empty()) written_[fs::BaseName(data_dir_) + "/"] = 0;
  summary->files += loaded_files_;
  // The version file announces ACID columns. An empty base needs it too: Hive finds directories by
  // their files (H-8).
  const bool plain = loaded_files_ > 0 || (plain_format_ != nullptr && has_inserts_);
  if (!data_dir_.empty() && !sealed_) {
    if (plain) SKEP_RETURN_IF_ERROR(fs_.SyncDirectory(data_dir_));
    if (!plain) unsealed_.push_back(data_dir_);
  }
  return WriteDeletes(summary);
}

absl::Status PartitionWriter::SealDirectories() {
  for (const std::string& directory : unsealed_) SKEP_RETURN_IF_ERROR(Seal(directory));
  return absl::OkStatus();
}

absl::Status PartitionWriter::WriteDeletes(WriteSummary* summary) {
  if (victims_.empty()) return absl::OkStatus();
  if (const std::optional<orc::AcidKey>& twice = deleted_twice_) {
    return MakeError(ErrorReason::kInvalidRequest,
                     fmt::format("row ({},{},{}) is named twice in one statement",
                                 twice->original_write_id,
                                 twice->bucket,
                                 twice->row_id),
                     {{"field", "row_id"}});
  }
  SKEP_ASSIGN_OR_RETURN(const std::string directory,
                        MakeDirectory(acid::DirKind::kDeleteDelta, target_.statement_id));
  for (const auto& [bucket, keys] : victims_) {
    SKEP_RETURN_IF_ERROR(WriteDeletesOfBucket(directory, bucket, keys, summary));
  }
  unsealed_.push_back(directory);
  return absl::OkStatus();
}

absl::Status PartitionWriter::WriteDeletesOfBucket(const std::string& directory,
                                                   int32_t bucket,
                                                   const RowIdSet& victims,
                                                   WriteSummary* summary) {
  orc::WriterOptions options = orc_;
  options.budget = nullptr;
  const std::string path = fs::JoinPath(directory, acid::BucketFileName(bucket));
  SKEP_ASSIGN_OR_RETURN(auto writer,
                        orc::CreateAcidWriter(fs_, path, target_.schema.columns, options));
  orc::Batch batch;
  SKEP_RETURN_IF_ERROR(victims.ForEachRun([&](const orc::AcidKey& first, int64_t length) {
    batch.length += length;
    batch.runs.push_back({.length = length,
                          .operation = kDelete,
                          .original_write_id = first.original_write_id,
                          .bucket = first.bucket,
                          .row_id = first.row_id,
                          .row_id_step = 1,
                          .current_write_id = target_.write_id.value()});
    if (batch.runs.size() < kDeleteRunsPerBatch) return absl::OkStatus();
    return writer->Append(std::exchange(batch, {}));
  }));
  SKEP_RETURN_IF_ERROR(writer->Append(batch));
  SKEP_ASSIGN_OR_RETURN(const orc::FileSummary file, writer->Close());
  AddSummary(file, summary);
  NoteWritten(path, file.bytes);
  return absl::OkStatus();
}

void PartitionWriter::NoteWritten(const std::string& path, int64_t size) {
  if (size > 0) written_[path.substr(directory_.size() + 1)] = size;
}

absl::Status PartitionWriter::Seal(const std::string& directory) {
  SKEP_RETURN_IF_ERROR(fs_.SyncDirectory(directory));
  return fs::WriteSmallFile(fs_, fs::JoinPath(directory, acid::kAcidVersionFile), kAcidVersion);
}

}  // namespace skep::table
