#pragma once

#include <cstdint>
#include <string>

#include <absl/status/statusor.h>

#include "skep/session.h"
#include "storage/fs/file_system.h"

namespace skep::client {

struct MoveOptions {
  TableName table;
  // The table and those of its partitions that lie at or below `from` get the same place below
  // `to`.
  std::string from;
  std::string to;
  bool dry_run = false;  // only asks the server whether the move is allowed
  LockOptions lock = {};
};

struct MovedTable {
  bool moved = false;    // false: nothing of it lies at `from`
  std::string location;  // afterwards
  int64_t files = 0;     // verified
  int64_t bytes = 0;
  int64_t copied_files = 0;
  int64_t copied_bytes = 0;
  int64_t staying_partitions = 0;  // with a location elsewhere
  bool source_missing = false;     // so the files were compared only with the server's record
};

// Copies a table's directories while it is in use. Then locks it, copies the rest, verifies the
// copy and has the server switch to it. The old directories are not changed. After an error or a
// kill the table is whole in one of the two places, and the same call goes on from there.
absl::StatusOr<MovedTable> MoveTable(Session& session,
                                     fs::FileSystem& fs,
                                     const MoveOptions& options);

}  // namespace skep::client
