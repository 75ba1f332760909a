#pragma once

// The full-ACID tables among the fixtures, and compaction of a copy of one.

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/compact/job.h"

namespace skep::compact {

struct HiveTable {
  std::string name;  // below the fixtures' root
  std::string directory;
  std::string ddl;
  std::string write_ids;                // in Hive's text form
  std::vector<std::string> partitions;  // one empty name if the table has none
  CompactionRequest request;            // without a directory
};

// Empty if SKEP_FIXTURES does not lead to the fixtures. Leaves out the tables that Skep refuses to
// read: those with changed column types, Hive 2 events or events in the wrong bucket.
std::vector<HiveTable> FullAcidFixtures();

// Copies the table to `copy`, compacts each partition and takes the inputs away, so that readers
// have to use the outputs. They are moved to `trash` below the partition, or deleted if that is
// empty. Returns the results of the compactions that wrote something.
absl::StatusOr<std::vector<CompactionResult>> CompactCopy(const HiveTable& table,
                                                          const std::string& copy,
                                                          const std::string& trash = "");

}  // namespace skep::compact
