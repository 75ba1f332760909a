#pragma once

#include <string>
#include <vector>

#include "storage/model/replica_source.h"
#include "storage/model/rows.h"
#include "storage/model/snapshot.h"

namespace skep::state {

// As ReplicaChange in proto/skep/v1/replica.proto describes it.
struct ReplicaChange {
  enum class Kind { kUpdate, kDrop, kPromote, kDemote };
  struct Partition {
    std::string name;
    FileSizes files = {};
    FileChecksums checksums = {};
    WriteId replaced_up_to = {};
    bool dropped = false;
  };

  Kind kind = Kind::kUpdate;
  TableId table = {};
  TableRow definition = {};
  ValidIds write_ids = {};
  Attachments attachments = {};
  std::vector<Partition> partitions = {};
  bool outdates_snapshots = false;
  ReplicaSource source = {};
  int64_t source_run = 0;
};

struct ReplicaLag {
  TableName name;
  std::chrono::milliseconds lag{0};  // since the source is last known to have had the same rows
};

}  // namespace skep::state
