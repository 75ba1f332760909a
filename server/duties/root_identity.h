#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <absl/base/thread_annotations.h>
#include <absl/status/status.h>
#include <absl/synchronization/mutex.h>

#include "storage/base/random.h"
#include "storage/fs/file_system.h"
#include "storage/model/root_marker.h"

namespace skep::duties {

// Decides whether the storage at one warehouse root is the one that the store knows. A root without
// a marker, after an upgrade or because the daemon may not write there, is judged by the
// directories of its tables. Thread-safe.
class RootIdentity {
 public:
  struct Store {
    uint64_t id = 0;
    bool is_empty = false;                 // it had no transactional table at the start
    std::vector<RootMarker> markers = {};  // of all its roots
  };

  // `fs` and `random` must outlive it. `witnesses` are directories that the root should have.
  RootIdentity(fs::FileSystem& fs,
               Random& random,
               Store store,
               RootMarker stored,
               std::vector<std::string> witnesses);

  // These do no I/O.
  const std::string& root() const { return root_; }
  RootMarker marker() const;
  // OK, or the fs::UnrecognizedRoot of the last look.
  absl::Status problem() const;
  void SetWitnesses(std::vector<std::string> witnesses);

  // Looks at the storage. Errors: fs::UnrecognizedRoot; those of the filesystem.
  absl::Status Check();
  // The same, unless the last look found the root.
  absl::Status CheckUnlessKnown();
  // Marks a root that has not been tried yet, so that its first table does not precede its marker.
  void PrepareForChange();

  // Whether its marker was the stored one at the start. A later one suggests an older store.
  bool WasAsStored();

  // Checks the root. Then gives it its first marker or, with `advance`, its next one.
  absl::Status Refresh(bool advance);
  // Takes whatever is there now for the root. No-op if it is recognized.
  absl::Status Accept();

 private:
  RootMarker FirstMarker();
  // For a root without a marker or tables. Errors: fs::ForeignRoot; those of the filesystem.
  absl::Status CheckNotForeign();
  // Counts up to `enough`. A directory that may not be seen counts as present.
  absl::StatusOr<size_t> CountPresent(const std::vector<std::string>& witnesses, size_t enough);
  absl::Status AdoptLocked() ABSL_EXCLUSIVE_LOCKS_REQUIRED(writing_);
  absl::Status WriteLocked(const RootMarker& marker) ABSL_EXCLUSIVE_LOCKS_REQUIRED(writing_);
  // Keeps the outcome of a look for `marker`, and returns it.
  absl::Status Note(const RootMarker& marker, absl::Status outcome);

  fs::FileSystem& fs_;
  Random& random_;
  const Store store_;
  const std::string root_;
  absl::Mutex writing_;  // held during I/O; taken before mutex_
  mutable absl::Mutex mutex_;
  RootMarker marker_ ABSL_GUARDED_BY(mutex_);
  std::vector<std::string> witnesses_ ABSL_GUARDED_BY(mutex_);
  absl::Status problem_ ABSL_GUARDED_BY(mutex_);
  bool found_ ABSL_GUARDED_BY(mutex_) = false;
  std::optional<bool> was_as_stored_ ABSL_GUARDED_BY(mutex_);
  bool accepted_ ABSL_GUARDED_BY(mutex_) = false;
  bool adoption_tried_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace skep::duties
