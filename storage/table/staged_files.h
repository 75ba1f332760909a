#pragma once

// Data files that other processes wrote for a statement, in a hidden directory of the table.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/orc/write/writer.h"
#include "storage/fs/file_system.h"
#include "storage/model/file_record.h"

namespace skep::table {

// In that directory while it takes files. An object store has no empty directories.
inline constexpr char kOpenMarker[] = "_open";

struct StagedFile {
  std::string path;
  int64_t size = 0;
  int32_t statement_id = 0;
  std::optional<uint32_t> checksum = {};
  std::string name = {};  // in a delta or base
};

// Moves the files into `directory`, which is not synced, and returns their paths and sizes there.
// Files of one name are numbered, or if they have row ids, joined by copying their stripes.
// Errors: kCorruptFile for a file that is missing or has another size.
absl::StatusOr<FileSizes> MoveStagedFiles(fs::FileSystem& fs,
                                          std::vector<StagedFile> files,
                                          const std::string& directory,
                                          const std::vector<Column>& columns,
                                          bool have_row_ids);

}  // namespace skep::table
