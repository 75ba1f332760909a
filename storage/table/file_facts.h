#pragma once

// What one data file says of itself before its rows are read: its tail and its logical length.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <absl/status/statusor.h>

#include "storage/acid/names.h"
#include "storage/format/orc/tail.h"
#include "storage/fs/file_system.h"
#include "storage/table/sources.h"

namespace skep::table {

// The last complete length of a flush-length side file (H-9). nullopt: there is none.
// Errors: kCorruptFile for fewer than 8 bytes and for a negative length.
absl::StatusOr<std::optional<int64_t>> ReadFlushLength(fs::FileSystem& fs,
                                                       const std::string& data_file);

// nullptr: an empty file (0 bytes, or logical length 0). Errors: kNotEnoughHistory, kCorruptFile,
// kNotSupported for a file that is not ORC.
absl::StatusOr<std::shared_ptr<const orc::Tail>> ReadFileTail(
    fs::FileSystem& fs, const std::string& path, std::optional<int64_t> logical_length);

// The id of the row at position `row` of a source, or nullopt if it has no such row.
absl::StatusOr<std::optional<orc::AcidKey>> ReadRowId(fs::FileSystem& fs,
                                                      const SourceFile& file,
                                                      int64_t row);

// Whether the flushed part of a batch's file has an event of a write id that the snapshot reads.
absl::StatusOr<bool> HasValidEvents(fs::FileSystem& fs,
                                    const std::string& path,
                                    const WriteIdSnapshot& write_ids);

// Whether the file's events have Hive 2's row ids, whose bucket property is the plain number.
// nullopt if it has no events. `file.tail` must be set.
absl::StatusOr<std::optional<bool>> HasHive2RowIds(fs::FileSystem& fs, const SourceFile& file);

// Decodes the ACID columns. Errors: those of a SourceReader.
absl::Status CheckAllEvents(fs::FileSystem& fs, const SourceFile& file);

// For the keys of a cache. It changes when the file does.
std::string FileIdentity(const SourceFile& file, const fs::FileInfo& info);

}  // namespace skep::table
