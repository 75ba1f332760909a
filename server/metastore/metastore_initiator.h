#pragma once

#include <map>
#include <string>
#include <vector>

#include "server/duties/initiator_rules.h"
#include "server/metastore/target.h"
#include "server/metastore/written_tables.h"
#include "server/state/compaction/pools.h"

namespace skep::metastore {

// Requests compactions from a metastore that runs no initiator, by the daemon's own rules. It looks
// at a table when its write ids have changed, and at least hourly. Thread-compatible.
class MetastoreInitiator {
 public:
  struct Options {
    std::string name;
    std::string pool;  // for tables and databases that name none
    duties::InitiatorRules rules;
    const state::Pools& pools;
  };

  // `clock` and `fs` must outlive the initiator.
  MetastoreInitiator(Options options,
                     const hive::ConnectionOptions& connection,
                     Clock& clock,
                     fs::FileSystem& fs);

  absl::Status RunPass(const StopCheck& check_stop);

 private:
  // What all partitions of a table share.
  struct Survey {
    Properties database;
    WriteIdSnapshot write_ids;
    acid::Visibility visibility;
    std::map<std::string, std::vector<CompactionRow>> history;  // by partition
    bool settled = true;  // nothing more to do until the table is written again
  };

  absl::Status VisitTable(const WriteIdSnapshot& write_ids, const StopCheck& check_stop);
  absl::Status Consider(const hive::Table& table, const hive::Partition* partition, Survey& survey);

  const Options options_;
  Clock& clock_;
  fs::FileSystem& fs_;
  hive::MetastoreClient client_;
  std::map<TableName, ValidIds> settled_;
  MonoTime next_full_pass_{};
};

}  // namespace skep::metastore
