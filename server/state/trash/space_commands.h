#pragma once

// What State's methods for the space of tables and their trash take and return.

#include <cstdint>
#include <string>

#include "storage/model/file_record.h"
#include "storage/model/names.h"

namespace skep::state {

struct FileTotals {
  int64_t files = 0;
  int64_t bytes = 0;

  // `count` is 1 for an entry that joins a record, and -1 for one that leaves it.
  void Add(const std::string& path, int64_t size, int64_t count = 1) {
    if (path.ends_with('/')) return;
    files += count;
    bytes += count * size;
  }
};

// A transactional table with files on storage.
struct StoredTable {
  enum class Stage { kLive, kAwaitingTrash, kInTrash, kDroppedInPlace };

  TableId id = {};
  TableName name = {};
  Stage stage = Stage::kLive;
  std::string directory = {};
  size_t partition_levels = 0;
  int64_t partitions = 0;
  FileTotals recorded = {};
  CommitSeq dropped_seq = {};
  std::string obstacle = {};  // why its trash must not be deleted early
};

// Inclusive, and empty if `last` is less than `first`.
struct VersionRange {
  int64_t first = 0;
  int64_t last = -1;
};

}  // namespace skep::state
