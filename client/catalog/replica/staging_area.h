#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/catalog/replica/partition_plan.h"
#include "storage/fs/checksum.h"
#include "storage/model/properties/replica_source.h"

namespace skep::client {

// The hidden directory of a replica in which copies wait until they are complete. It outlives a
// process that is killed, so that the next one copies only the rest. Its claim, an empty file, says
// whose it is and that the table may have directories that were never committed.
//
// The caller holds the lock of the replication. Thread-compatible.
class StagingArea {
 public:
  static constexpr char kDirectory[] = ".skep-replica";

  struct Totals {
    int64_t files = 0;
    int64_t bytes = 0;
  };

  // `fs` must outlive it. `location` is the replica's. `poll` is called on any thread.
  StagingArea(fs::FileSystem& fs, std::string location, fs::Poll poll);

  // The source that a directory has been claimed for.
  static absl::StatusOr<std::optional<ReplicaSource>> FindClaim(fs::FileSystem& fs,
                                                                const std::string& location);

  absl::Status Claim(const ReplicaSource& source);
  bool is_claimed() const { return !claim_.empty(); }
  // Takes back `name`, a base, delta or original file that was installed but never committed.
  absl::Status Withdraw(const std::string& partition, const std::string& name);
  // Before Fill: makes the staged partitions no more open than the source's.
  absl::Status LimitAccess(const TableRow& source, const std::vector<PartitionPlan>& plans);
  // Takes equal files from the table in `similar`, unless that is empty. Returns what it had to
  // copy from the source. Errors: kCorruptFile if a file differs from its checksum, or has none and
  // cannot be decoded.
  absl::StatusOr<Totals> Fill(const TableRow& source,
                              const std::string& similar,
                              const std::vector<PartitionPlan>& plans);
  // Moves the copies to their names, durably, and removes all else but the claim.
  absl::Status Install(const TableRow& source, const std::vector<PartitionPlan>& plans);
  // After the commit. A claim that stays only costs the next process some time.
  void Release(fs::FileSystem& unfenced) const;

 private:
  std::string StagedPath(const std::string& partition, const std::string& name) const;
  absl::Status Prepare(const std::string& from,
                       const PartitionPlan& plan,
                       const PlannedDirectory& planned);
  void Borrow(const std::string& similar, const PartitionPlan& plan);
  absl::StatusOr<bool> CopyUnlessThere(const std::string& from,
                                       const std::string& to,
                                       int64_t size,
                                       std::optional<uint32_t> checksum);
  absl::Status InstallDirectory(const std::string& partition, const PlannedDirectory& planned);
  absl::Status ReplaceFile(const std::string& from, const std::string& to);

  fs::FileSystem& fs_;
  const std::string location_;
  const std::string root_;
  const fs::Poll poll_;
  std::string claim_;
};

// The bases and deltas of a replica's partition that no commit has made part of it. For a replica
// that does not exist yet, `ids` is null, and the original files count too.
absl::StatusOr<std::vector<std::string>> FindUncommitted(fs::FileSystem& fs,
                                                         const std::string& dir,
                                                         const FileRecord& record,
                                                         const ValidIds* ids);

}  // namespace skep::client
