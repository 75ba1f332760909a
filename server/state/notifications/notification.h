#pragma once

// The entries of the notification log, from which server/thrift makes Hive's events.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "storage/model/rows.h"

namespace skep::state {

inline constexpr char kFieldsAttachment[] = "hive.fields";

// An image is what engines can see of an object at one moment. `fields` is its attachment with the
// rest of an engine's definition.
struct DatabaseImage {
  DatabaseRow row;
  std::string fields = {};
};
struct TableImage {
  TableRow row;  // only its definition and its number of rows are kept
  std::string fields = {};
};
struct PartitionImage {
  std::string name;
  PartitionStorage storage = {};
  std::string fields = {};
  friend bool operator==(const PartitionImage&, const PartitionImage&) = default;
};

struct Notification {
  // The numbers are stored.
  enum class Type {
    kOpenTxn = 0,
    kCommitTxn = 1,
    kAbortTxn = 2,
    kAllocateWriteIds = 3,
    kCommitCompaction = 4,
    kCreateDatabase = 5,
    kAlterDatabase = 6,
    kDropDatabase = 7,
    kCreateTable = 8,
    kAlterTable = 9,
    kDropTable = 10,
    kAddPartitions = 11,
    kDropPartitions = 12,
    // From here on, each of `partitions` is an event, and the empty name stands for the table.
    kAlterPartition = 13,
    kInsert = 14,
    kOverwrite = 15,
    kTruncate = 16,
    kRefresh = 17,
    kInvalidate = 18,
  };
  struct Partition {
    PartitionImage image;
    PartitionImage former = {};           // of kAlterPartition
    std::vector<std::string> files = {};  // of kInsert and kOverwrite
    Properties parameters = {};           // of a reload, by which its sender recognizes it
  };
  struct Write {
    TableId table;
    TableName name;
    WriteId write_id = {};
    std::vector<std::string> partitions = {};  // the empty name stands for all
  };

  Type type = Type::kOpenTxn;
  Timestamp time{};
  TableName name = {};  // after a rename, the new one; a database has no table

  std::vector<TxnId> txns = {};         // of kOpenTxn, the first and the last
  std::vector<WriteId> write_ids = {};  // of kAllocateWriteIds, one for each transaction
  std::vector<Write> writes = {};       // of a commit or an abort
  CompactionId compaction = {};
  CompactionType compaction_type = CompactionType::kMajor;

  std::string image = {};         // of the database or table, encoded
  std::string former_image = {};  // before its alteration
  std::vector<Partition> partitions = {};
  std::map<std::string, std::string> attachments = {};  // of the table, that those refer to

  // How many ids it takes.
  int64_t events() const { return type >= Type::kAlterPartition ? std::ssize(partitions) : 1; }
};

// What a client says that it did to the files of a table or partition.
struct FileChange {
  Notification::Type type = Notification::Type::kInsert;
  std::string partition;
  std::vector<std::string> files = {};
  Properties parameters = {};
};

}  // namespace skep::state
