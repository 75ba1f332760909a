#include "storage/meta/archive/archive_files.h"

#include <algorithm>
#include <climits>
#include <variant>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"

namespace skep::meta {
namespace {

constexpr std::string_view kBaseMarkPrefix = "base-";
constexpr std::string_view kArchivedSuffix = ".log";

std::optional<ArchivedFile> ParseArchivedName(const std::string& directory, std::string_view name) {
  if (!name.ends_with(kArchivedSuffix)) return std::nullopt;
  const std::vector<std::string_view> parts =
      SplitText(name.substr(0, name.size() - kArchivedSuffix.size()), '-');
  if (parts.size() != 2) return std::nullopt;
  const int64_t first = ParseInt64(parts[0]).value_or(0);
  const int64_t last = ParseInt64(parts[1]).value_or(0);
  if (first < 1 || last < first) return std::nullopt;
  return ArchivedFile{fs::JoinPath(directory, name), CommitSeq(first - 1), CommitSeq(last)};
}

absl::Status UnusableFile(const std::string& path, std::string_view problem) {
  return MakeError(
      ErrorReason::kCorruptStore, fmt::format("{} {}", Printable(path), problem), {{"path", path}});
}

// The log's own errors advise a restore.
absl::Status DamagedLogFile(const std::string& path, const absl::Status& cause) {
  if (ReasonOf(cause) != ErrorReason::kCorruptStore) return cause;
  return UnusableFile(path, "is damaged or truncated at offset " + MetadataOf(cause)["offset"]);
}

}  // namespace

CommitSeq Generation::last() const {
  CommitSeq newest = base.value_or(CommitSeq());
  for (const ArchivedFile& file : files) newest = std::max(newest, file.last);
  return newest;
}

std::string Generation::BaseMarkPath() const {
  return fmt::format("{}/{}{}", path, kBaseMarkPrefix, base.value_or(CommitSeq()).value());
}

std::string ArchivePath(const std::string& backup_directory, uint64_t store_id) {
  return fs::JoinPath(backup_directory, fmt::format("archive-{:016x}", store_id));
}

absl::StatusOr<std::vector<Generation>> ListGenerations(fs::FileSystem& fs,
                                                        const std::string& archive) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<fs::DirEntry> entries, fs::ListOrEmpty(fs, archive));
  std::vector<Generation> generations;
  for (const auto& [name, kind, size] : entries) {
    const std::optional<int64_t> number = ParseInt64(name);
    if (!number || *number == INT64_MAX || kind != fs::EntryKind::kDirectory) continue;
    Generation& generation = generations.emplace_back();
    generation.number = *number;
    generation.path = fs::JoinPath(archive, name);
    SKEP_ASSIGN_OR_RETURN(const auto inside, fs::ListOrEmpty(fs, generation.path));
    for (const fs::DirEntry& entry : inside) {
      if (!entry.name.starts_with(kBaseMarkPrefix)) continue;
      if (const auto seq = ParseInt64(entry.name.substr(kBaseMarkPrefix.size())))
        generation.base = std::max(generation.base.value_or(CommitSeq()), CommitSeq(*seq));
    }
  }
  std::ranges::sort(generations, {}, &Generation::number);
  return generations;
}

absl::Status ListFiles(fs::FileSystem& fs, Generation& generation) {
  SKEP_ASSIGN_OR_RETURN(const auto directories, fs::ListOrEmpty(fs, generation.path));
  for (const auto& [name, kind, size] : directories) {
    if (kind != fs::EntryKind::kDirectory || !ParseInt64(name)) continue;
    const std::string directory = fs::JoinPath(generation.path, name);
    SKEP_ASSIGN_OR_RETURN(const auto entries, fs::ListOrEmpty(fs, directory));
    for (const fs::DirEntry& entry : entries) {
      if (const auto file = ParseArchivedName(directory, entry.name))
        generation.files.push_back(*file);
    }
  }
  std::ranges::sort(generation.files, {}, &ArchivedFile::before);
  return absl::OkStatus();
}

absl::StatusOr<std::string> FindBase(fs::FileSystem& fs, const Generation& generation) {
  SKEP_ASSIGN_OR_RETURN(const std::string content,
                        fs::ReadSmallFile(fs, generation.BaseMarkPath(), NAME_MAX));
  const std::string name = fs::BaseName(content);
  for (const std::string& directory :
       {generation.path, fs::ParentPath(fs::ParentPath(generation.path))}) {
    std::string path = fs::JoinPath(directory, name);
    const absl::StatusOr<fs::FileInfo> found = fs.Stat(path);
    if (found.ok() && found->kind == fs::EntryKind::kFile) return path;
    if (!found.ok() && !absl::IsNotFound(found.status())) return found.status();
  }
  return absl::NotFoundError(fmt::format("the backup {}, which {} continues, is missing",
                                         Printable(name),
                                         Printable(generation.path)));
}

absl::Status PublishFile(fs::FileSystem& fs, const std::string& path, std::string_view bytes) {
  absl::Status status;
  if (fs.WritesAtomically(path)) {
    status = fs::WriteSmallFile(fs, path, bytes);
  } else {
    const std::string temporary = path + ".new";
    SKEP_RETURN_IF_ERROR(fs.RemoveFile(temporary));
    SKEP_ASSIGN_OR_RETURN(const auto file, fs.Create(temporary));
    SKEP_RETURN_IF_ERROR(file->Append(bytes));
    SKEP_RETURN_IF_ERROR(file->Close());
    status = fs.RenameNoReplace(temporary, path);
  }
  if (ReasonOf(status) != ErrorReason::kAlreadyExists) SKEP_RETURN_IF_ERROR(status);
  return fs.SyncDirectory(fs::ParentPath(path));
}

std::string ArchivedFileName(CommitSeq before, CommitSeq last) {
  return fmt::format("{}-{}{}", before.value() + 1, last.value(), kArchivedSuffix);
}

std::string EncodeArchivedFile(uint64_t store_id, Timestamp time, std::string_view records) {
  return EncodeSegmentHeader({.store_id = store_id,
                              .number = static_cast<uint64_t>(time.time_since_epoch().count()),
                              .salt = store_id,
                              .length = kSegmentHeaderSize + records.size()})
      .append(records);
}

absl::StatusOr<LogFile> ReadLogFile(fs::FileSystem& fs,
                                    const std::string& path,
                                    uint64_t store_id,
                                    std::string& bytes) {
  absl::StatusOr<std::string> read = fs::ReadSmallFile(fs, path, 2 * kMaxRecordBody);
  if (ReasonOf(read.status()) == ErrorReason::kCorruptFile) return UnusableFile(path, "is damaged");
  SKEP_ASSIGN_OR_RETURN(bytes, std::move(read));
  const absl::StatusOr<SegmentHeader> header = DecodeSegmentHeader(bytes, path);
  if (!header.ok()) return DamagedLogFile(path, header.status());
  if (header->store_id != store_id) return UnusableFile(path, "belongs to another store");
  absl::StatusOr<std::vector<ScannedRecord>> records = ScanSegment(bytes, *header, path);
  if (!records.ok()) return DamagedLogFile(path, records.status());
  return LogFile{*header, *std::move(records)};
}

absl::StatusOr<LogFile> ReadArchivedFile(fs::FileSystem& fs,
                                         const ArchivedFile& file,
                                         uint64_t store_id,
                                         std::string& bytes) {
  SKEP_ASSIGN_OR_RETURN(LogFile read, ReadLogFile(fs, file.path, store_id, bytes));
  if (read.records.empty() || read.records.front().header.before != file.before ||
      read.records.back().header.seq != file.last) {
    return UnusableFile(file.path, "is damaged: it lacks write batches that its name includes");
  }
  return read;
}

bool EndsWithCounters(const ScannedRecord& record, uint32_t schema, const CounterRow& counters) {
  Effects effects;
  if (!DecodeBody(record.header, record.body, effects, schema).ok()) return false;
  for (auto it = effects.rbegin(); it != effects.rend(); ++it) {
    if (const auto* put = std::get_if<Put<CounterRow>>(&*it)) return put->row == counters;
  }
  return false;
}

}  // namespace skep::meta
