#pragma once

#include <memory>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/table/partition_values.h"
#include "storage/table/row_filter.h"
#include "storage/table/sources.h"

namespace skep::table {

// Reads the columns of a predicate ahead of another reader of the same ACID file, which then needs
// to decode only the rows that pass. Thread-compatible.
class FilterProbe {
 public:
  // `read` is the other reader's, with a predicate and with columns that have the table's names and
  // types. Returns null if the predicate needs all or none of them. `fs` and `partition` must
  // outlive the probe.
  static std::unique_ptr<FilterProbe> Make(fs::FileSystem& fs,
                                           const SourceFile& file,
                                           const orc::TimeDefaults& time_defaults,
                                           orc::ReadOptions read,
                                           const std::vector<PartitionValue>& partition);

  // The passing rows of the other reader's next batch of keys. Errors: those of OpenSource.
  absl::StatusOr<std::vector<RowRun>> Next(const orc::Batch& keys);

 private:
  FilterProbe(fs::FileSystem& fs, const std::vector<PartitionValue>& partition)
      : fs_(fs), partition_(partition) {}

  fs::FileSystem& fs_;
  const std::vector<PartitionValue>& partition_;
  SourceFile file_;
  orc::ReaderOptions open_;
  orc::ReadOptions read_;
  std::unique_ptr<SourceReader> source_;  // opened late, because statistics may leave nothing
};

}  // namespace skep::table
