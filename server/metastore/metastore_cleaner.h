#pragma once

#include <chrono>
#include <cstdint>
#include <map>

#include "server/metastore/target.h"
#include "server/metastore/written_tables.h"
#include "storage/compact/clean.h"

namespace skep::metastore {

// Cleans for a metastore that runs no cleaner: removes what compactions replaced and what aborted
// transactions wrote, then tells the metastore. Thread-compatible.
class MetastoreCleaner {
 public:
  struct Options {
    std::chrono::milliseconds retry{0};  // after a failure; doubles up to sixteen times that
    int64_t max_retries = 0;
    std::chrono::milliseconds sweep_interval{0};  // between searches for aborted writes
    // How long a search must have seen an abort before it is cleaned, since the writer may still be
    // writing.
    std::chrono::milliseconds aborted_retention{0};
  };

  // `clock` and `fs` must outlive the cleaner.
  MetastoreCleaner(Options options,
                   const hive::ConnectionOptions& connection,
                   Clock& clock,
                   fs::FileSystem& fs);

  // Errors: kOperationNotAllowed if the metastore's own cleaner is on; those of the client.
  absl::Status RunPass(const StopCheck& check_stop);

 private:
  struct Pending {
    // Transactions up to this one may have missed the compaction's commit. 0: not known yet.
    int64_t last_reader = 0;
    int64_t failures = 0;
    MonoTime next_attempt{};
  };
  struct Sighting {
    MonoTime time{};
    int64_t resolved = 0;  // write ids up to this one had ended
  };

  absl::Status CleanEntry(const hive::CompactionEntry& entry,
                          Pending& pending,
                          const TxnSnapshot& txns,
                          const StopCheck& check_stop);
  absl::Status RecordFailure(const hive::CompactionEntry& entry,
                             Pending& pending,
                             const absl::Status& error);
  absl::Status SweepAborts(const StopCheck& check_stop);
  absl::Status CleanAborts(const TableName& name, int64_t resolved, const StopCheck& check_stop);
  absl::StatusOr<Target> FindCleanable(const TableName& name, const std::string& partition);
  absl::StatusOr<compact::AbortedScope> CurrentLists(const TableName& name);

  const Options options_;
  Clock& clock_;
  fs::FileSystem& fs_;
  hive::MetastoreClient client_;
  std::map<int64_t, Pending> pending_;  // by compaction id
  std::map<TableName, Sighting> aborts_;
  MonoTime next_sweep_{};
};

}  // namespace skep::metastore
