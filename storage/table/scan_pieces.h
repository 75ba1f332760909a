#pragma once

// The units of a scan's work, and how they are divided among parallel readers.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/table/sources.h"

namespace skep::table {

// Rows of one data file.
struct ScanPiece {
  SourceFile file;                    // only the path unless the table is full ACID
  bool in_base = false;               // or an original: new deltas leave it as it is
  std::optional<orc::RowRange> rows;  // unset: all
  std::optional<int64_t> file_size;   // if set, a file of another size is refused
  // The delete files that can hit its rows. Null unless the table is full ACID.
  std::shared_ptr<const std::vector<SourceFile>> deletes;
  // If set, only the rows that these further delete files name are read.
  std::shared_ptr<const std::vector<SourceFile>> victims = nullptr;
};

// `base` is the path of the chosen base, or empty.
std::vector<ScanPiece> PiecesOfPlainFiles(const std::vector<std::string>& paths,
                                          const std::string& base);

struct SizedPiece {
  ScanPiece piece;
  int64_t bytes = 0;
};

// Cuts a whole file into pieces of about `bytes`, at stripes or row groups. Only the files of
// full-ACID tables are cut. Their rows count as at least `min_row_bytes` each.
absl::StatusOr<std::vector<SizedPiece>> CutPiece(fs::FileSystem& fs,
                                                 ScanPiece whole,
                                                 int64_t bytes,
                                                 int64_t min_row_bytes = 0);

// Errors: kNotEnoughHistory if the piece has a size and its file is gone or has another.
absl::Status CheckUnchanged(fs::FileSystem& fs, const ScanPiece& piece);

}  // namespace skep::table
