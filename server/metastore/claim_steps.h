#pragma once

// The steps from a request to a worker's claim that are the same for Hive 3 and Hive 4.

#include <chrono>
#include <string>

#include <absl/status/statusor.h>

#include "client/hive/metastore_client.h"
#include "server/metastore/target.h"
#include "server/state/commands.h"
#include "server/state/compaction/compactions.h"
#include "storage/fs/file_system.h"

namespace skep::metastore {

struct MetastoreConfig {
  std::string version;
  std::chrono::milliseconds txn_timeout{0};
  std::string run_as;  // empty: the directory's owner
  bool compacts_insert_only = true;

  std::chrono::milliseconds HeartbeatInterval() const;
};

// Logs the connection if the version differs from `before`.
absl::StatusOr<MetastoreConfig> ReadConfig(hive::MetastoreClient& client,
                                           const MetastoreConfig& before);

// The request's target, with the request's properties applied. Errors: those of FindTarget,
// CheckCompactable and ParseRequestProperties; kOperationNotAllowed if `config` forbids it.
absl::StatusOr<Target> ResolveRequest(hive::MetastoreClient& client,
                                      const MetastoreConfig& config,
                                      const hive::CompactionInfoStruct& info);

// Hive's cleaner deletes as this user.
absl::StatusOr<std::string> RunAsUser(fs::FileSystem& fs,
                                      const MetastoreConfig& config,
                                      const std::string& directory);

// `owner` opened `txn`. False: the lock has to wait, and stays queued until `txn` ends.
absl::StatusOr<bool> TryLock(hive::MetastoreClient& client,
                             const hive::CompactionInfoStruct& info,
                             const hive::OpenTxnRequest& owner,
                             TxnId txn);

// Takes the snapshot of `txn`, which must hold the lock.
absl::StatusOr<state::ClaimedCompaction> MakeClaim(hive::MetastoreClient& client,
                                                   const hive::CompactionInfoStruct& info,
                                                   const Target& target,
                                                   TxnId txn);

// Turns the error for an ended transaction into that for a lost claim.
absl::Status LostIfEnded(const absl::Status& status);

}  // namespace skep::metastore
