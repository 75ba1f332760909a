#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/catalog/replica/replica_catalog.h"
#include "skep/session.h"
#include "storage/fs/checksum.h"

namespace skep::client {

struct ReplicationOptions {
  TableChoice tables;
  bool dry_run = false;
  LockOptions lock = {};
  fs::Poll poll;  // is called on any thread; its error ends the work
  std::function<void(const std::string&)> on_wait;
  bool is_failback = false;  // also takes tables whose failback is unfinished
  // By the source's id: a table directory at the target whose files are used where they are equal.
  std::map<TableId, std::string> similar = {};
};

struct ReplicatedTable {
  enum class Outcome { kUnchanged, kCreated, kUpdated, kDropped, kSkipped };

  TableName name;
  Outcome outcome = Outcome::kUnchanged;
  int64_t copied_files = 0;
  int64_t copied_bytes = 0;
  std::string reason = {};  // why it is skipped
  std::string warning = {};
  std::vector<std::string> obstacles = {};  // that only the dry run of following looks for
};

// Brings the replicas on `target` to one snapshot of `source`, in one commit. External tables are
// skipped. After an error or a kill the replicas are as they were, and the next call keeps the
// files that have been copied.
absl::StatusOr<std::vector<ReplicatedTable>> ReplicateTables(Session& source,
                                                             Session& target,
                                                             fs::FileSystem& fs,
                                                             const ReplicationOptions& options);

// Makes ordinary tables of replicas, in one commit, and returns them as they were. The source is
// not needed. Errors: kNoSuchTable if a name matches no replica.
absl::StatusOr<std::vector<TableInfo>> PromoteReplicas(Session& session,
                                                       fs::FileSystem& fs,
                                                       const ReplicationOptions& options);

// Names the target in its error, since a caller takes any other for the source's.
absl::Status AboutTarget(const absl::Status& status, const Session& target);
// Marks such an error, which may have no metadata.
inline constexpr char kAboutTargetPayload[] = "skep.v1/target";

}  // namespace skep::client
