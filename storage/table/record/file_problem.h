#pragma once

// A difference between a directory and its recorded files, and the ways out of it.

#include <cstdint>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "storage/acid/selection.h"
#include "storage/fs/file_system.h"
#include "storage/model/names.h"

namespace skep::table {

struct FileProblem {
  enum class Kind { kMissing, kResized, kUnexpected, kChanged };
  Kind kind = Kind::kMissing;
  std::string path;  // relative; a file, or a whole base or delta
  int64_t recorded_size = 0;
  int64_t size = 0;
  // Other rows may take the row ids that delete events name.
  bool may_misdirect_deletes = false;
  // Of an unexpected directory: a recorded directory or file that readers would skip because of it.
  std::string hides = {};
  // Of a damaged compaction output: its directories, if all that the compaction read is in place.
  std::vector<std::string> replaceable_output = {};

  // False if reading the directory as it is may return wrong rows, or lose rows that are there.
  bool CanBeAccepted() const {
    return !may_misdirect_deletes && hides.empty() && replaceable_output.empty() &&
           !(kind == Kind::kResized && size < recorded_size);
  }

  // Names the file in `dir`, and the ways out.
  absl::Status ToStatus(const std::string& dir,
                        const TableName& table,
                        const std::string& partition) const;
};

// The problem of a recorded file in `dir` whose contents are wrong.
FileProblem ChangedFile(fs::FileSystem& fs,
                        const std::string& dir,
                        const std::string& relative,
                        int64_t size);

// If `damaged` is a compaction's output and all of its inputs are in `dir`, returns what is left of
// that output. Not for a rebalance.
std::vector<std::string> FindReplaceableOutput(fs::FileSystem& fs,
                                               const std::string& dir,
                                               const acid::Listing& listing,
                                               const acid::AcidDirName& damaged);

}  // namespace skep::table
