#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include <absl/base/thread_annotations.h>
#include <absl/status/status.h>
#include <absl/synchronization/mutex.h>

#include "server/thrift/backend.h"
#include "storage/acid/selection.h"
#include "storage/fs/file_system.h"
#include "storage/model/snapshot.h"
#include "storage/table/inspect/trino_misreads.h"

namespace skep::thrift {

enum class Reader { kTrino, kHive };

// Refuses to let Trino read a partition that it would misread (table::FindTrinoMisread), and
// queues the compaction that repairs it. It also refuses one with missing or unexpected files, and
// a table whose definition Trino would misread. For Hive it only checks the files. Thread-safe;
// calls block while directories are listed.
//
// Before each scan Trino locks the table or the partitions that it will read. That call is checked
// because Trino shows its error to the user. After a query's first lock on a table, Trino asks for
// the write ids, which may have changed meanwhile. That call names neither the transaction nor the
// partitions, so it is checked for all that any reader has locked. Writers make neither call.
class ReadGuard {
 public:
  // The references must outlive the guard.
  ReadGuard(Backend& backend, fs::FileSystem& fs, Clock& clock)
      : backend_(backend), fs_(fs), clock_(clock) {}

  // Before `write_ids` is sent to a client. Errors: kOperationNotAllowed with the cause and the way
  // out; those of listing a directory.
  absl::Status CheckWriteIds(const WriteIdSnapshot& write_ids);
  // Before `txn` gets a read lock on `partitions`. An empty name stands for all. Errors: the same.
  absl::Status CheckLock(TxnId txn,
                         const TableName& table,
                         const std::set<std::string>& partitions,
                         Reader reader);
  // Before Trino learns that it has `lock`. On S3 it may have waited for a compaction that was then
  // interrupted, and has left half a base. Errors: the same.
  absl::Status CheckGranted(LockId lock);

 private:
  struct Scan;

  // Finds the table and the partitions to check.
  static absl::Status Resolve(const state::State& state,
                              const TableName& table,
                              const std::set<std::string>& partitions,
                              Scan& scan);
  absl::Status Check(Scan scan);
  // Before the scan of a statement that updates or deletes.
  absl::Status CheckTrinoCanDelete(const Scan& scan);
  void NotePassed(const Scan& scan, const std::string& partition, MonoTime began);
  // Also queues the compaction, if it can run now.
  absl::Status Refuse(const TableRow& table,
                      const std::string& partition,
                      const table::TrinoMisread& misread);
  // Fails, and marks the partition as damaged, if it differs from its record. A foreign write
  // suspends the table.
  absl::StatusOr<acid::Listing> ListAndVerify(const state::TableView& now,
                                              const FileRecord& record);
  // Returns what the client should do, as a clause.
  std::string RequestCompaction(const TableRow& table,
                                const std::string& partition,
                                const std::string& cause);

  Backend& backend_;
  fs::FileSystem& fs_;
  Clock& clock_;
  // The first list that was sent while a transaction held a read lock. Used on the loop's thread.
  std::map<std::pair<TxnId, TableName>, std::shared_ptr<const WriteIdSnapshot>> sent_;

  // Listing thousands of partitions on remote storage can take longer than Trino waits for a call.
  // So those that passed are remembered until the table's write ids change. A file may vanish
  // meanwhile, so the time limit follows the cost of the listing.
  struct Passed {
    ValidIds write_ids;
    MonoTime since{};
    MonoTime until{};
    std::set<std::string> partitions;
  };
  absl::Mutex mutex_;
  std::map<TableId, Passed> passed_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace skep::thrift
