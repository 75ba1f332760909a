#pragma once

#include <functional>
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
  PastDirectories(FileRecord record, const WriteIdSnapshot& write_ids);

  // Joins the record of the partition in `dir` with what the server has yet to record there.
  // `fetch` may be called twice, and must ask the server anew the second time. `with_trash` finds
  // what has been moved from `fs` to the trash.
  static absl::StatusOr<PastDirectories> Find(
      fs::FileSystem& fs,
      fs::FileSystem& with_trash,
      const std::string& dir,
      const std::function<absl::StatusOr<PastRecord>()>& fetch,
      const WriteIdSnapshot& write_ids,
      const acid::Visibility& visibility,
      bool columns_changed);

  const std::string& partition() const { return record_.partition; }
  const std::vector<acid::AcidDir>& dirs() const { return listing_.dirs; }
  bool IsOutput(const acid::AcidDir& dir) const { return outputs_.contains(dir.name.name); }
  // Errors: kNotEnoughHistory.
  absl::StatusOr<acid::Selection> Select(const WriteIdSnapshot& write_ids) const;
  // The part of the record that `selection` reads.
  FileRecord RecordOf(const acid::Selection& selection) const;

 private:
  void AddUnrecorded(fs::FileSystem& fs,
                     const std::string& dir,
                     const acid::Listing& listing,
                     const acid::Visibility& visibility);

  FileRecord record_;
  acid::Listing listing_;
  std::set<std::string> outputs_;                       // of compactions
  std::optional<std::set<std::string>> later_outputs_;  // set if the columns have changed since
};

}  // namespace skep::table
