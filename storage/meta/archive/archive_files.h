#pragma once

// The archive of a store's log, in the directory of its backups:
//
//   archive-<store id>/<generation>/base-<seq>                  names the backup that it continues
//   archive-<store id>/<generation>/<first>/<first>-<last>.log  write batches, as a log segment
//
// A generation is a backup and the write batches after it, without a gap. Its number is the time at
// which it began, in milliseconds, and higher than that of every earlier one.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/base/clock.h"
#include "storage/fs/file_system.h"
#include "storage/meta/log/segment.h"

namespace skep::meta {

struct ArchivedFile {
  std::string path;
  CommitSeq before;  // the write batch before its first
  CommitSeq last;
};

struct Generation {
  int64_t number = 0;
  std::string path;
  std::optional<CommitSeq> base;    // of its backup; unset if it was never completed
  std::vector<ArchivedFile> files;  // in order; empty until ListFiles

  // The newest write batch, going by the names.
  CommitSeq last() const;
  std::string BaseMarkPath() const;
};

std::string ArchivePath(const std::string& backup_directory, uint64_t store_id);
// Oldest first. Empty if there is no archive.
absl::StatusOr<std::vector<Generation>> ListGenerations(fs::FileSystem& fs,
                                                        const std::string& archive);
absl::Status ListFiles(fs::FileSystem& fs, Generation& generation);
// The path of the generation's backup: in the generation itself, or else beside the archive.
// Errors: NOT_FOUND if it is in neither place.
absl::StatusOr<std::string> FindBase(fs::FileSystem& fs, const Generation& generation);

// Creates a file that is whole if it has its name. OK if it exists, because a name decides the
// content. Errors: NOT_FOUND if the directory is missing.
absl::Status PublishFile(fs::FileSystem& fs, const std::string& path, std::string_view bytes);

std::string ArchivedFileName(CommitSeq before, CommitSeq last);
// `records` are sealed with the store's id as their salt. `time` is that of the last.
std::string EncodeArchivedFile(uint64_t store_id, Timestamp time, std::string_view records);

struct LogFile {
  SegmentHeader header;
  std::vector<ScannedRecord> records;

  // Of an archived file: when its last batch was written.
  Timestamp time() const { return Timestamp(std::chrono::milliseconds(header.number)); }
};
// Reads a segment of this store's log into `bytes`, to which the result points. Errors:
// kCorruptStore, as a sentence that names the file; kNotSupported for a newer version's; those of
// reading.
absl::StatusOr<LogFile> ReadLogFile(fs::FileSystem& fs,
                                    const std::string& path,
                                    uint64_t store_id,
                                    std::string& bytes);
// The same for an archived file, which must hold exactly the batches that its name says.
absl::StatusOr<LogFile> ReadArchivedFile(fs::FileSystem& fs,
                                         const ArchivedFile& file,
                                         uint64_t store_id,
                                         std::string& bytes);

// Whether `record` left the store with these counters. Two histories that began at the same copy of
// a store repeat sequence numbers, but hardly with all other counters alike.
bool EndsWithCounters(const ScannedRecord& record, uint32_t schema, const CounterRow& counters);

}  // namespace skep::meta
