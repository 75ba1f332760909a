#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "storage/base/clock.h"
#include "storage/model/id_set.h"
#include "storage/model/ids.h"
#include "storage/model/snapshot.h"

namespace skep {

// The numbers are stored.
enum class VersionOp {
  kWrite = 0,  // the writer has not said what it did
  kInsert = 1,
  kUpdate = 2,
  kDelete = 3,
  kOverwrite = 4,
  kDropPartition = 5,
  kRollback = 6,
  kRestore = 7,      // the writes that a restore found in the files
  kAcceptFiles = 8,  // the files changed outside of any transaction
  kReplicate = 9,    // the commits that a replica received together
};
std::string_view VersionOpName(VersionOp op);  // "INSERT", "DROP PARTITION", …

// Each is unset if it is not known.
struct RowCounts {
  std::optional<int64_t> added = {};
  std::optional<int64_t> removed = {};

  RowCounts& operator+=(const RowCounts& more);
  friend bool operator==(const RowCounts&, const RowCounts&) = default;
};

// A commit that changed a table's rows. Version 0 is the table before the first of them.
struct CommittedVersion {
  int64_t number = 0;
  Timestamp time{};
  CommitSeq seq = {};
  IdSet write_ids = {};  // one, except for kRestore, kAcceptFiles and kReplicate
  int64_t high = 0;      // the highest write id that had been given out
  int64_t low = 0;       // all write ids up to this one had ended
  std::string user = {};
  VersionOp op = VersionOp::kWrite;
  RowCounts rows = {};
  friend bool operator==(const CommittedVersion&, const CommittedVersion&) = default;
};

struct VersionList {
  int64_t oldest = 0;  // that can be read
  Timestamp oldest_time{};
  std::vector<CommittedVersion> versions = {};
};

// A version, or the state at a time.
using HistoryPoint = std::variant<int64_t, Timestamp>;

// Makes `ids` see neither `version` nor any write id that was given out after its commit.
void UndoVersion(const CommittedVersion& version, ValidIds& ids);

}  // namespace skep
