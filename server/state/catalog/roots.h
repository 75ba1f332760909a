#pragma once

// Commands and answers about warehouse roots, and about moving tables between them.

#include <cstdint>
#include <string>
#include <vector>

#include "storage/model/root_marker.h"
#include "storage/model/stored_state.h"

namespace skep::state {

// The markers that a store has recorded, by root.
std::vector<RootMarker> StoredRootMarkers(const StoredState& stored);

// How far the server's work had come when a root was last looked at.
struct WorkStamp {
  CommitSeq seq;
  TableId next_table;
  int64_t ended_txns = 0;
};

// Replaces `from` by `to` in the locations of a table and its partitions.
struct RelocateTable {
  TableName name;
  std::string from;
  std::string to;
  TxnId txn = {};       // holds EXCLUSIVE on the table
  int64_t version = 0;  // of the plan under which the files were compared
};

struct RelocationPlan {
  struct Directory {
    std::string from;
    std::string to;
  };
  TableRow table;
  std::vector<Directory> directories = {};  // none inside another; empty: nothing is at `from`
  int64_t staying_partitions = 0;           // with a location outside `from` and `to`
  int64_t version = 0;                      // changes with each write and each cleaning
};

}  // namespace skep::state
