#pragma once

// The record of what a compaction read, stored as `_skep_inputs` in each of its outputs. It is the
// cleaner's proof that a file has been replaced.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/fs/file_system.h"

namespace skep::table {

// File sizes by path relative to the table or partition directory.
using Manifest = std::map<std::string, int64_t>;

// The files in `inputs`, which are directories or original files below `dir`. Hidden files and
// flush-length files are left out. Errors: NOT_FOUND if an input is gone.
absl::StatusOr<Manifest> ListInputFiles(fs::FileSystem& fs,
                                        const std::string& dir,
                                        const std::vector<std::string>& inputs);

// Writes and syncs the manifest of `output_dir`.
absl::Status WriteManifest(fs::FileSystem& fs,
                           const std::string& output_dir,
                           const Manifest& manifest);

// Returns nullopt if `output_dir` has no manifest. Errors: kCorruptFile.
absl::StatusOr<std::optional<Manifest>> ReadManifest(fs::FileSystem& fs,
                                                     const std::string& output_dir);

// Lists the files of `output_dir` in that directory, by path relative to it.
absl::Status WriteOutputList(fs::FileSystem& fs, const std::string& output_dir);

// Returns nullopt if `output_dir` has no such list. Errors: kCorruptFile.
absl::StatusOr<std::optional<Manifest>> ReadOutputList(fs::FileSystem& fs,
                                                       const std::string& output_dir);

}  // namespace skep::table
