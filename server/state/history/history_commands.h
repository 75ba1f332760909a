#pragma once

// What State's methods for the history of tables take and return.

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "storage/model/history/table_history.h"

namespace skep::state {

// Every file that a partition has had since some state.
struct PastFiles {
  FileRecord record;    // without files
  std::string encoded;  // for DecodeRecordedFiles; of two entries for a path, the last counts
};

// Which batches of a table's trash may go, apart from their age.
struct TrashLimits {
  Timestamp needed_after{};                 // history, or a reader of it, needs the newer ones
  Timestamp erased_until{};                 // these go now
  std::set<Timestamp> erased_batches = {};  // and so do these later ones
};

// What may hold a table's rows beside its own directory. The directories need not exist any more.
struct LeftCopies {
  std::set<std::string> dropped = {};   // the directories of earlier tables and of views
  std::set<std::string> moved = {};     // that a move of it or of one of those has left
  std::set<std::string> external = {};  // of earlier external tables and their partitions
  std::set<std::string> reused = {};    // of any of these kinds, but a table uses them again
  std::set<std::string> replicas = {};  // the servers to which dropped tables were replicated
  std::vector<TableName> views = {};    // materialized
  // Earlier tables of its names, their views, and reject tables.
  std::vector<TableName> tables = {};
};

// A directory that no sweep visits, and that may have batches of the trash.
struct TrashPlace {
  enum class Kind {
    kInside,  // a transactional table has left its directory, and its batches in there
    kHeld,    // the same, but they may be needed for a repair, or the table had NO_CLEANUP
    kBeside,  // of an external table or partition, which a client moves to the trash above it
  };
  Kind kind = Kind::kBeside;
  std::string directory;
  Timestamp left_at{};     // unless kBeside
  CommitSeq seq = {};      // that noted it; none for the location of a table that still exists
  Timestamp kept_until{};  // release 0.3.0 made the batches up to then, and would have kept them
  bool is_restorable = false;  // UNDROP can bring the table back, with its history
};

struct UndropProgress {
  TableId table;
  bool done = false;
};

}  // namespace skep::state
