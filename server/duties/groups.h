#pragma once

// Most of the cost of a small partition is in syncs and in calls to the loop. Workers and the
// cleaner therefore take such partitions in groups, which share these.

#include <cstddef>
#include <cstdint>

#include "server/state/compaction/compactions.h"
#include "storage/fs/location.h"
#include "storage/model/file_record.h"

namespace skep::duties {

inline constexpr size_t kMaxGroupSize = 128;

// Whether the partition is known to take so little time that the others of a group can wait for it.
inline bool FitsInGroup(const TableRow& table, const FileRecord& record) {
  constexpr size_t kMaxFiles = 64;
  constexpr int64_t kMaxBytes = 1 << 20;
  if (fs::IsUri(table.location) || !record.unrecorded.empty() || record.files.size() > kMaxFiles)
    return false;
  int64_t bytes = 0;
  for (const auto& [path, size] : record.files) bytes += path.ends_with('/') ? 0 : size;
  return bytes <= kMaxBytes;
}

// A rebalance may have to wait for writers. One that was interrupted may have a checkpoint, or may
// have been the reason why its worker died. One with a budget is slow.
inline bool FitsInGroup(const state::ClaimedCompaction& claimed) {
  return claimed.row.claim == 1 && claimed.row.type != CompactionType::kRebalance &&
         claimed.budget == 0 && claimed.files && FitsInGroup(claimed.table, *claimed.files);
}

}  // namespace skep::duties
