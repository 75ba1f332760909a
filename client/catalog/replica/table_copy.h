#pragma once

#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/catalog/replica/partition_plan.h"
#include "client/catalog/replica/replication.h"
#include "client/catalog/replica/source_snapshot.h"
#include "client/catalog/replica/staging_area.h"

namespace skep::client {

// One table's part in a replication. Its methods are called in their order here.
// Thread-compatible.
class TableCopy {
 public:
  // All of it must outlive the copy.
  struct Context {
    Session& source_session;
    Session& target_session;
    const SourceSnapshot& snapshot;
    Transaction& txn;    // on the target
    fs::FileSystem& fs;  // fenced by that
    fs::Poll poll;
  };
  struct Replica {
    TableInfo table;
    WriteIdSnapshot write_ids;
  };

  // `location` is the replica's, or the one that it is to get.
  TableCopy(const Context& context,
            const TableInfo& source,
            std::optional<Replica> replica,
            std::string location);

  absl::Status Plan();
  const std::optional<Replica>& replica() const { return replica_; }
  const TableInfo& source() const { return source_; }
  bool changes() const { return changes_; }
  // Also if it only has to clear up after another process.
  bool has_work() const { return changes_ || was_interrupted_; }
  // Whether readers must be kept out from Install to the commit.
  bool excludes_readers() const;
  const ReplicatedTable& report() const { return report_; }

  // `similar` is as in ReplicationOptions, or empty.
  absl::Status Fill(const std::string& similar);
  absl::Status Install();
  absl::StatusOr<v1::ReplicaChange> Change() const;
  void Release(fs::FileSystem& unfenced) const;

 private:
  absl::Status PlanPartitions();
  absl::Status AddAttachments(v1::ReplicaChange& change) const;
  ReplicaSource replica_source() const;

  const Context& context_;
  const TableInfo& source_;
  const std::optional<Replica> replica_;
  const std::string location_;
  StagingArea staging_;
  std::vector<PartitionPlan> plans_;  // of the partitions that are new or change
  bool redefines_ = true;
  bool changes_ = true;
  bool was_interrupted_ = false;
  ReplicatedTable report_;
};

}  // namespace skep::client
