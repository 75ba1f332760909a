#pragma once

// A place where a store is kept, with all that the daemon does to it besides appending.

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/base/clock.h"
#include "storage/meta/failover.h"
#include "storage/meta/meta_store.h"

namespace skep::meta {

enum class CheckDepth { kQuick, kDeep };

struct BackupRequest {
  std::string directory;  // created if absent
  int64_t keep = 0;       // the newest backups that stay; 0: all
  CommitSeq seq;          // the backup contains at least this write batch
  Timestamp now;
  std::set<std::string> foreign = {};  // the names of other stores' backups, which stay
};

struct Backup {
  std::string path;
  int64_t bytes = 0;
  CommitSeq seq;  // its last write batch
};

struct StateCopy {
  uint64_t store_id = 0;
  StoredState state;
};

struct PreviousStore {
  StateCopy copy;
  std::string doubt = {};  // why it may lack its newest write batches, as a clause
};

// The right to replace the store. It owns the store while it lives, and changes nothing before
// Install.
class StagedRestore {
 public:
  virtual ~StagedRestore() = default;

  // The store that is being replaced. An error says why it cannot be read, as a clause.
  virtual absl::StatusOr<PreviousStore> LoadPrevious() = 0;
  // The segments of its log, oldest first. They may outlast its tables.
  virtual std::vector<std::string> PreviousLog() { return {}; }
  // Makes `copy` the store. The previous one is kept, and so is `report`, which is returned with
  // the last steps added.
  virtual absl::StatusOr<std::string> Install(const StateCopy& copy, std::string report) = 0;
};

// Thread-safe.
class StoreBackend {
 public:
  virtual ~StoreBackend() = default;

  // Errors: kCorruptStore if a restore was interrupted, which must be run again before Open.
  virtual absl::Status CheckNoRestorePending() const = 0;
  // Opens or creates the store, and owns it as long as the result lives. Errors: kStoreBusy if
  // another process owns it; kNotSupported for its version; kCorruptStore; kStoreFull.
  virtual absl::StatusOr<std::unique_ptr<MetaStore>> Open() const = 0;
  // Unset unless several daemons can share the store. If so, a standby keeps calling Open.
  virtual std::optional<FailoverStatus> Failover() const { return std::nullopt; }
  // What is wrong with a store that nobody owns, one sentence each. Errors: those of Open.
  virtual absl::StatusOr<std::vector<std::string>> Check(CheckDepth depth) const = 0;

  // Works while the store is open, without stopping its writer. Errors: kStoreBusy.
  virtual absl::StatusOr<Backup> BackUp(const BackupRequest& request) const = 0;

  // Errors: kStoreBusy.
  virtual absl::StatusOr<std::unique_ptr<StagedRestore>> StageRestore() const = 0;
  // Where the report of a restore is, until an operator removes it. Otherwise empty.
  virtual std::string UnreviewedRestore() const = 0;
};

}  // namespace skep::meta
