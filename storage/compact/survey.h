#pragma once

// Which row ids a file holds, and where. Taken from the row id columns themselves: statistics and
// key indexes are missing or wrong in too many files.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/compact/key_cursor.h"
#include "storage/fs/checksum.h"

namespace skep::compact {

// Adjacent rows of one stripe: the unit in which rewriting is divided among threads.
struct StripeSlice {
  orc::RowRange rows;  // positions in the file
  orc::AcidKey first;
  orc::AcidKey last;
  int64_t bytes = 0;  // its share of the stripe's
};

struct SurveyedStripe {
  size_t index = 0;
  int64_t rows = 0;
  int64_t bytes = 0;
  std::vector<StripeSlice> slices;  // never empty
  std::string why_rewritten;        // empty while nothing speaks against copying it
  bool interleaved = false;         // with another stripe's row ids
  bool undecoded = false;           // no checksum vouches for it

  const orc::AcidKey& first() const { return slices.front().first; }
  const orc::AcidKey& last() const { return slices.back().last; }
  bool copied() const { return why_rewritten.empty(); }
};

struct SurveyedFile {
  table::SourceFile source;             // its tail may have been dropped to save memory
  std::vector<SurveyedStripe> stripes;  // those that have rows
  KeyDigest valid;                      // the valid events, as a compaction would write them
  int64_t invalid = 0;
  int64_t row_bytes = 1;                                  // estimated size of a decoded row
  std::optional<fs::ExpectedContents> own_contents = {};  // if the file has Skep's checksums
  bool worth_cutting = false;  // its rewritten rows should keep their encoding
};

// `write_ids` is in a reader's form. Errors: those of KeyCursor.
absl::StatusOr<SurveyedFile> SurveyFile(fs::FileSystem& fs,
                                        table::SourceFile source,
                                        const WriteIdSnapshot& write_ids,
                                        const Action& poll);

// Reads the tail unless `file` has it. Errors: those of table::ReadFileTail; kCorruptFile if the
// file is empty.
absl::Status LoadTail(fs::FileSystem& fs, table::SourceFile* file);

// Opens a file for access to its stripes. Errors: kNotEnoughHistory if it is gone; kCorruptFile.
absl::StatusOr<std::unique_ptr<orc::Reader>> OpenStripes(fs::FileSystem& fs,
                                                         const table::SourceFile& file,
                                                         const orc::TimeDefaults& defaults);
absl::StatusOr<std::unique_ptr<orc::Reader>> OpenStripes(
    std::unique_ptr<fs::RandomAccessFile> opened,
    const table::SourceFile& file,
    const orc::TimeDefaults& defaults);

}  // namespace skep::compact
