#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "client/catalog/replica/replication.h"
#include "client/metastore/cleaner_hold.h"
#include "client/metastore/follow_plan.h"

namespace skep::client {

// Follows the tables of a live metastore. Thread-compatible.
class MetastoreFollower {
 public:
  // `session` and `fs` must outlive this.
  MetastoreFollower(Session& session,
                    fs::FileSystem& fs,
                    const hive::ConnectionOptions& connection,
                    ReplicationOptions options);

  // Brings the replicas to one snapshot of Hive's, in one commit. After an error they are as they
  // were. The first round, and one in each hour, lists every table; the others only those that the
  // metastore shows to have changed.
  absl::StatusOr<std::vector<ReplicatedTable>> RunRound();
  // For the next rounds.
  void Choose(TableChoice tables) { options_.tables = std::move(tables); }
  // Call it about once a second between rounds.
  void Poll() { hold_.Poll(); }

 private:
  absl::StatusOr<std::vector<ReplicatedTable>> Attempt();
  absl::StatusOr<std::vector<ReplicatedTable>> Follow(Transaction& txn,
                                                      HiveSnapshot& hive,
                                                      MonoTime began);
  absl::Status ForgetAlteredPartitions(HiveSnapshot& hive);
  bool HasForeignFiles(const TableName& name);
  absl::Status AnswerLateWrites(HiveSnapshot& hive);

  Session& session_;
  fs::FileSystem& fs_;
  const std::string address_;
  ReplicationOptions options_;
  hive::MetastoreClient metastore_;
  CleanerHold hold_;
  std::optional<MonoTime> listed_all_;
  std::map<TableName, ListedTable> listed_;
  // The digests of fences whose late writes have been dealt with.
  std::map<TableName, std::string> settled_;
  TableName next_turn_;  // whose partitions are read again next
  int64_t credit_ = 0;   // how many may be read
};

}  // namespace skep::client
