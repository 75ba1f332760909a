#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/model/history/version.h"
#include "storage/table/record/past_directories.h"
#include "storage/table/scan.h"

namespace skep::table {

// The rows that one version has inserted into a partition, or deleted from it.
struct PlannedChange {
  CommittedVersion version;
  bool deletes = false;
  WriteIdSnapshot write_ids;  // under which the pieces are read
  std::vector<ScanPiece> pieces;
};

// Finds the files with the changes of consecutive versions. Immutable.
class ChangePlanner {
 public:
  // Reads the selection, or else what the write ids see.
  using OpenScan = std::function<absl::StatusOr<std::unique_ptr<Scan>>(
      const WriteIdSnapshot&, std::optional<acid::Selection>)>;

  // `write_ids` are those of the last version. Errors: kNotEnoughHistory for a version that stands
  // for several commits.
  static absl::StatusOr<ChangePlanner> Make(const std::vector<CommittedVersion>& versions,
                                            WriteIdSnapshot write_ids);

  // `fs` reads the files that `open` finds.
  absl::StatusOr<std::vector<PlannedChange>> Plan(fs::FileSystem& fs,
                                                  const PastDirectories& directories,
                                                  const OpenScan& open) const;

 private:
  // A version, and how its write ids differ from those of the last.
  struct Step {
    CommittedVersion version;
    int64_t high = 0;
    std::vector<int64_t> open = {};
  };

  using Writes = std::map<std::pair<int64_t, int64_t>, acid::Selection>;  // by version and write id

  Writes WritesIn(const PastDirectories& directories) const;

  WriteIdSnapshot last_;
  std::map<int64_t, Step> steps_;  // by write id
};

// `breaks` gives the changes of columns since a version across which files read differently.
// Errors: kOperationNotAllowed if one lies between the versions after `after` and up to `last`.
absl::Status CheckChangesCanBeFollowed(
    const TableName& name,
    int64_t after,
    int64_t last,
    const std::function<absl::StatusOr<std::vector<std::string>>(int64_t)>& breaks);

}  // namespace skep::table
