#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include <absl/synchronization/mutex.h>

#include "storage/format/data_format.h"
#include "storage/format/orc/acid/acid_run.h"
#include "storage/format/orc/tail.h"
#include "storage/model/ids.h"

namespace skep::table {

// A batch as its file has it, in the table's types, before deletes are applied.
struct DecodedRows {
  format::BatchPtr rows;
  std::vector<orc::AcidRun> ids;  // empty unless the table is full ACID
};

// By original write id and bucket property: row ids, ascending and each once.
using DeletedRows = std::map<std::pair<int64_t, int32_t>, std::vector<int64_t>>;

// Decoded pieces of files, least recently used first out. Entries do not depend on a snapshot, so
// new deltas and deletes leave them valid. Thread-safe.
class ScanCache {
 public:
  enum class Admission {
    kBases,  // at their first read
    // Bases and deltas, at the second read of each column, or the third within one statement, so
    // that a single query pays nothing. A piece pushes out others only if it would have survived
    // since its last read: a table that is larger than the cache keeps the part that fits.
    kRepeated,
  };
  struct Key {
    TableId table;
    std::string piece;      // identifies the rows of a file, and how they are decoded
    std::string predicate;  // by which stripes or row groups were left out; may be empty
    std::set<std::string> columns;
  };
  using Entry = std::shared_ptr<const std::vector<DecodedRows>>;
  struct Stats {
    int64_t hits = 0;
    int64_t misses = 0;
    int64_t bytes = 0;
  };

  explicit ScanCache(int64_t capacity_bytes, Admission admission = Admission::kBases)
      : capacity_(capacity_bytes), admission_(admission) {}

  int64_t capacity() const { return capacity_; }
  bool takes_deltas() const { return admission_ == Admission::kRepeated; }
  Stats stats() const;
  Stats StatsOf(TableId table) const;
  // Of which some piece is cached.
  std::set<std::string> ColumnsOf(TableId table) const;

  // Optional. Without it, each read counts as a statement of its own.
  void BeginStatement();
  // Returns batches with at least these columns and rows, or null.
  Entry Find(const Key& key);
  // Of the key's columns, those that the cache lacks for all rows of the piece.
  std::set<std::string> MissingColumns(const Key& key) const;
  // After a miss: whether to collect the piece for Insert.
  bool Admits(const Key& key) const;
  bool HasRoomToSpare() const { return stats().bytes <= capacity_ / 2; }
  // The piece was decoded, to `bytes`, but not collected.
  void NoteRead(const Key& key, int64_t bytes);
  void Insert(Key key, std::vector<DecodedRows> batches, int64_t bytes);
  // `files` identifies delete files. These do not count as hits or misses.
  std::shared_ptr<const DeletedRows> FindDeletes(const std::string& files);
  void InsertDeletes(TableId table,
                     std::string files,
                     std::shared_ptr<const DeletedRows> deletes,
                     int64_t bytes);
  // `file` is a FileIdentity. A tail is kept only while there is room to spare.
  std::shared_ptr<const orc::Tail> FindTail(const std::string& file);
  void InsertTail(const std::string& file, std::shared_ptr<const orc::Tail> tail);
  void Clear();

 private:
  struct Item {
    Key key;
    Entry entry;
    int64_t bytes = 0;
    std::shared_ptr<const DeletedRows> deletes = nullptr;  // in place of `entry`
    std::shared_ptr<const orc::Tail> tail = nullptr;       // likewise
  };
  using Items = std::list<Item>;
  struct Read {
    int64_t bytes = 0;
    int64_t began = 0;  // as `bytes_read_`
    bool is_first = false;
  };

  // Those under `name` that have any of the `columns`, which it removes from there.
  std::vector<Items::iterator> ItemsWith(const std::string& name,
                                         std::set<std::string>& columns) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Add(Item item) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Evict(Items::iterator item) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const int64_t capacity_;
  const Admission admission_;
  mutable absl::Mutex mutex_;
  Items items_ ABSL_GUARDED_BY(mutex_);  // most recently used first
  std::multimap<std::string, Items::iterator> index_ ABSL_GUARDED_BY(mutex_);  // piece, predicate
  std::unordered_map<size_t, Read> reads_ ABSL_GUARDED_BY(mutex_);  // by a hash of piece and column
  int64_t bytes_read_ ABSL_GUARDED_BY(mutex_) = 0;                  // hits included
  int64_t statement_began_ ABSL_GUARDED_BY(mutex_) = INT64_MAX;     // as `bytes_read_`
  int64_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
  std::map<TableId, Stats> tables_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace skep::table
