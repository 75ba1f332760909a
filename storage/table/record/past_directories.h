#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/acid/selection.h"
#include "storage/fs/file_system.h"
#include "storage/model/file_record.h"

namespace skep::table {

// The bases, deltas and original files that a partition has had over some of its versions, whether
// they are in the trash by now or not. They come from the server's record, so that one that is gone
// is an error instead of fewer rows. Thread-compatible.
class PastDirectories {
 public:
  // `later_outputs` is set if the columns have changed since, and names the outputs of compactions
  // that came after that.
  PastDirectories(FileRecord record,
                  const WriteIdSnapshot& write_ids,
                  std::optional<std::set<std::string>> later_outputs);

  // Adds what the server has yet to record. `listing` is that of `dir`, and older than the record.
  void AddUnrecorded(fs::FileSystem& fs,
                     const std::string& dir,
                     const acid::Listing& listing,
                     const acid::Visibility& visibility);

  const std::string& partition() const { return record_.partition; }
  const std::vector<acid::AcidDir>& dirs() const { return listing_.dirs; }
  bool IsOutput(const acid::AcidDir& dir) const { return outputs_.contains(dir.name.name); }
  // Errors: kNotEnoughHistory.
  absl::StatusOr<acid::Selection> Select(const WriteIdSnapshot& write_ids) const;
  // The part of the record that `selection` reads.
  FileRecord RecordOf(const acid::Selection& selection) const;

 private:
  FileRecord record_;
  acid::Listing listing_;
  std::set<std::string> outputs_;  // of compactions
  std::optional<std::set<std::string>> later_outputs_;
};

}  // namespace skep::table
