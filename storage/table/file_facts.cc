#include "storage/table/file_facts.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/table/source_errors.h"

namespace skep::table {
namespace {

constexpr int64_t kLengthBytes = 8;
constexpr size_t kBucketColumn = 3;

}  // namespace

absl::StatusOr<std::optional<int64_t>> ReadFlushLength(fs::FileSystem& fs,
                                                       const std::string& data_file) {
  const std::string path = acid::FlushLengthFileName(data_file);
  auto file = fs.OpenForRead(path);
  // Removed since the listing: the batch was closed, and the file is whole.
  if (absl::IsNotFound(file.status())) return std::nullopt;
  SKEP_RETURN_IF_ERROR(file.status());
  const int64_t complete = (*file)->size() / kLengthBytes;
  if (complete == 0) {
    return CorruptError(path, "a flush-length file of fewer than 8 bytes holds no length");
  }
  std::array<unsigned char, kLengthBytes> bytes{};
  SKEP_RETURN_IF_ERROR((*file)->ReadAt((complete - 1) * kLengthBytes, kLengthBytes, bytes.data()));
  uint64_t length = 0;
  for (unsigned char byte : bytes) length = (length << 8) | byte;
  if (length > static_cast<uint64_t>(INT64_MAX)) {
    return CorruptError(path, "the last flush length is negative");
  }
  return static_cast<int64_t>(length);
}

absl::StatusOr<std::shared_ptr<const orc::Tail>> ReadFileTail(
    fs::FileSystem& fs, const std::string& path, std::optional<int64_t> logical_length) {
  auto file = fs.OpenForRead(path);
  SKEP_RETURN_IF_ERROR(GoneIfNotFound(file.status(), path));
  const int64_t length = logical_length.value_or((*file)->size());
  if (length == 0) return nullptr;
  if (length > (*file)->size()) {
    return CorruptError(
        path,
        fmt::format(
            "{} bytes were flushed by its side file, but it ends at {}", length, (*file)->size()));
  }
  SKEP_ASSIGN_OR_RETURN(const bool is_orc, orc::StartsWithMagic(**file));
  if (!is_orc) {
    return MakeError(ErrorReason::kNotSupported,
                     fmt::format("{} is not an ORC file: full-ACID tables hold only ORC. For "
                                 "another kind of table, give its DDL with --ddl; otherwise the "
                                 "file does not belong there",
                                 Printable(path)),
                     {{"path", path}, {"what", "format"}});
  }
  absl::StatusOr<orc::Tail> tail = orc::ReadTail(**file, length);
  SKEP_RETURN_IF_ERROR(tail.status());
  return std::make_shared<const orc::Tail>(*std::move(tail));
}

absl::StatusOr<std::optional<orc::AcidKey>> ReadRowId(fs::FileSystem& fs,
                                                      const SourceFile& file,
                                                      int64_t row) {
  if (const auto& ids = file.synthetic) {
    return orc::AcidKey{ids->write_id, ids->bucket_property, ids->first_row_id + row};
  }
  auto opened = fs.OpenForRead(file.path);
  SKEP_RETURN_IF_ERROR(GoneIfNotFound(opened.status(), file.path));
  SKEP_ASSIGN_OR_RETURN(
      const auto reader,
      orc::OpenReader(*std::move(opened),
                      {.logical_length = file.logical_length, .tail = file.tail}));
  SKEP_ASSIGN_OR_RETURN(const auto stream,
                        reader->Read({.columns = std::vector<std::string>(),
                                      .rows = orc::RowRange{row, row + 1},
                                      .acid_runs = true,
                                      .keys = orc::KeySource::kStatistics}));
  SKEP_ASSIGN_OR_RETURN(const auto batch, stream->Next());
  if (batch == nullptr || batch->runs.empty()) return std::nullopt;
  return batch->runs[0].KeyAt(0);
}

absl::StatusOr<bool> HasValidEvents(fs::FileSystem& fs,
                                    const std::string& path,
                                    const WriteIdSnapshot& write_ids) {
  SKEP_ASSIGN_OR_RETURN(const auto flushed, ReadFlushLength(fs, path));
  if (flushed == 0) return false;
  SKEP_ASSIGN_OR_RETURN(auto file, fs.OpenForRead(path));
  SKEP_ASSIGN_OR_RETURN(const auto reader,
                        orc::OpenReader(std::move(file), {.logical_length = flushed}));
  SKEP_ASSIGN_OR_RETURN(const auto stream, reader->Read({.columns = std::vector<std::string>()}));
  const auto is_valid = [&](int64_t id) { return write_ids.IsValid(WriteId(id)); };
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const auto batch, stream->Next());
    if (batch == nullptr) return false;
    if (std::ranges::any_of(batch->current_write_id, is_valid)) return true;
  }
}

absl::StatusOr<std::optional<bool>> HasHive2RowIds(fs::FileSystem& fs, const SourceFile& file) {
  const orc::Tail& tail = *file.tail;
  if (!orc::HasAcidSchema(tail) || tail.rows == 0) return std::nullopt;
  if (tail.StatisticsTrusted() && tail.file_statistics.size() > kBucketColumn) {
    if (const auto lowest = tail.file_statistics[kBucketColumn].int_min)
      return *lowest < acid::kMaxBuckets;
  }
  SKEP_ASSIGN_OR_RETURN(const auto first, ReadRowId(fs, file, 0));
  return first && first->bucket < acid::kMaxBuckets;
}

absl::Status CheckAllEvents(fs::FileSystem& fs, const SourceFile& file) {
  SKEP_ASSIGN_OR_RETURN(const auto reader,
                        OpenSource(fs, file, {}, {.columns = std::vector<std::string>()}));
  while (true) {
    SKEP_ASSIGN_OR_RETURN(const auto batch, reader->Next());
    if (batch == nullptr) return absl::OkStatus();
  }
}

std::string FileIdentity(const SourceFile& file, const fs::FileInfo& info) {
  return fmt::format("{}\n{} {} {} {}\n",
                     file.path,
                     info.size,
                     file.logical_length.value_or(-1),
                     info.modified.time_since_epoch().count(),
                     info.changed.time_since_epoch().count());
}

}  // namespace skep::table
