#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "proto/hive/partition_codec.h"
#include "server/thrift/caller.h"
#include "server/thrift/filter/filter.h"

namespace skep::thrift {

using Partitions = std::vector<hive::Partition>;

// The partitions of one table, for one call. They are read from the loop in small pages and are
// filtered and converted on the caller's thread, so that no list holds up commits and heartbeats.
class TablePartitions {
 public:
  struct Selection {
    std::string prefix = {};                      // of all names that match
    std::function<bool(Text)> matches = nullptr;  // null: all
    int64_t limit = -1;                           // negative: none

    static Selection Of(const PartitionFilter& filter, int64_t limit = -1) {
      return {filter.Prefix(), [filter](Text name) { return filter.Matches(name); }, limit};
    }
  };

  // Both must outlive this. `table` must come from `caller`, which checked the reader's role.
  TablePartitions(Caller& caller, const hive::CatalogTable& table);

  // Whether its directories are its partitions, as in one that skepctl created.
  bool IsListedFromDisk() const;
  std::string NameFor(const Strings& values) const;
  // These return partitions in the order of their names, and leave out those that do not exist.
  Strings Names(const Selection& selection);
  std::vector<StoredPartition> Find(Strings names);
  std::vector<StoredPartition> Elsewhere();  // those outside the table's directory
  hive::PackedPartitions GetPacked(Strings names);
  Partitions Get(Strings names) { return hive::Unpack(GetPacked(std::move(names))); }

  // A new one with the table's columns and format, at its default location.
  hive::Partition LikeTable(const Strings& values) const;

  enum class IfPresent { kFail, kSkip };
  // Returns the names of those that were added.
  Strings Add(Partitions partitions, IfPresent if_present);
  void Alter(Partitions partitions);
  void Rename(Text name, hive::Partition partition);
  // What a drop does with the files that the table owns. Those of a transactional table always go
  // through the trash.
  enum class Files { kKeep, kDelete, kTrash };
  void Drop(const Strings& names, Files files);
  // Removes all rows; the empty name stands for an unpartitioned table. In a transactional table
  // that happens with the commit of the transaction that has `write_id`, if it is given.
  void Truncate(const Strings& names, WriteId write_id);
  // Tells the notification log of a change that the catalog does not show.
  void Announce(v1::FileChange::Kind kind, const Strings& names);

  const hive::PartitionCodec& codec() const { return codec_; }

 private:
  struct Entry {
    StoredPartition partition;
    std::string fields;
  };

  Strings NamesOnDisk();
  std::vector<Entry> Fetch(Strings names);
  v1::SetPartitionsRequest RequestToSet(std::span<const hive::Partition> partitions);
  void AddToTransactional(const Partitions& partitions);
  void CreateDirectoriesOf(const v1::SetPartitionsRequest& request);
  void LockToOverwrite(const Strings& names, int64_t txn);
  void WriteEmptyBases(const Strings& names, WriteId write_id, bool drops);
  void OverwriteAndCommit(const Strings& names, bool drops);

  Caller& caller_;
  const TableRow& table_;
  hive::PartitionCodec codec_;
};

}  // namespace skep::thrift
