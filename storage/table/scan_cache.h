#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <absl/synchronization/mutex.h>

#include "storage/format/data_format.h"
#include "storage/format/orc/read/reader.h"

namespace skep::table {

// A batch as its file has it, in the table's types, before deletes are applied.
struct DecodedRows {
  format::BatchPtr rows;
  std::vector<orc::AcidRun> ids;  // empty unless the table is full ACID
};

// Decoded files, least recently used first out. Entries do not depend on a snapshot, so new deltas
// and deletes leave them valid. Thread-safe.
class ScanCache {
 public:
  using Entry = std::shared_ptr<const std::vector<DecodedRows>>;
  struct Stats {
    int64_t hits = 0;
    int64_t misses = 0;
    int64_t bytes = 0;
  };

  explicit ScanCache(int64_t capacity_bytes) : capacity_(capacity_bytes) {}

  int64_t capacity() const { return capacity_; }
  Stats stats() const;
  // Returns null if it is not cached.
  Entry Find(const std::string& key);
  void Insert(const std::string& key, std::vector<DecodedRows> batches, int64_t bytes);

 private:
  struct Item {
    std::string key;
    Entry entry;
    int64_t bytes = 0;
  };

  const int64_t capacity_;
  mutable absl::Mutex mutex_;
  std::list<Item> items_ ABSL_GUARDED_BY(mutex_);  // most recently used first
  std::map<std::string, std::list<Item>::iterator> index_ ABSL_GUARDED_BY(mutex_);
  Stats stats_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace skep::table
