#pragma once

// The first layout's counterpart of DeleteSet. An update keeps its row id there, so an event counts
// only if it is the newest valid one of its row (RW-3). That is decided from row ids alone, so a
// filter may skip any part of any file without bringing an older version back.

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/table/row_filter.h"
#include "storage/table/sources.h"

namespace skep::table {

// The files of a bucket whose events replace or delete rows.
std::vector<SourceFile> ChangeFilesOf(const BucketSources& bucket);

// Holds the newest change of each row in a window of row ids: all of them if they fit into its
// memory. Asking for a row outside the window reads the files again. Thread-compatible.
class RowVersions {
 public:
  // `files` are from ChangeFilesOf. `poll`, which may be null, is called after each batch, and its
  // error ends the load. `fs` must outlive this object.
  RowVersions(fs::FileSystem& fs,
              std::shared_ptr<const std::vector<SourceFile>> files,
              WriteIdSnapshot write_ids,
              int64_t memory,
              std::function<absl::Status()> poll);

  const std::shared_ptr<const std::vector<SourceFile>>& files() const { return files_; }

  // Of the events of `file` in `run`, which lies at `position` of a batch, appends those that are
  // rows of the snapshot. Errors: those of LoadWindow.
  absl::Status AppendCurrent(const SourceFile& file,
                             const orc::AcidRun& run,
                             int64_t position,
                             std::vector<RowRun>* current);

  // Returns the first id after the window that begins at `first`, which is DeleteSet::kHighestKey
  // for the last one. Errors: those of OpenSource.
  absl::StatusOr<orc::AcidKey> LoadWindow(const orc::AcidKey& first);

 private:
  // Ordered from old to new.
  struct Version {
    int64_t write_id = 0;
    int32_t statement = 0;
    int32_t operation = 0;
    friend auto operator<=>(const Version&, const Version&) = default;
  };
  struct Change {
    orc::AcidKey key;
    Version version;
  };

  static Version VersionOf(const SourceFile& file, const orc::AcidRun& run);
  bool IsValid(const SourceFile& file, const orc::AcidRun& run) const;
  absl::Status LoadFile(const SourceFile& file);
  void Add(const orc::AcidRun& run, const Version& version);
  void KeepNewest();

  fs::FileSystem& fs_;
  const std::shared_ptr<const std::vector<SourceFile>> files_;
  const WriteIdSnapshot write_ids_;
  const size_t capacity_;  // of `changes_`
  const std::function<absl::Status()> poll_;
  bool is_loaded_ = false;
  orc::AcidKey first_;
  orc::AcidKey end_;
  std::vector<Change> changes_;  // by key, once they are loaded
};

}  // namespace skep::table
