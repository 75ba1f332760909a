#include "storage/table/rows/row_id_set.h"

#include <algorithm>
#include <bit>
#include <vector>

#include "storage/base/status_macros.h"

namespace skep::table {

bool RowIdSet::Insert(const orc::AcidKey& key) {
  Block& block = blocks_[{key.original_write_id, key.bucket, key.row_id >> kBlockShift}];
  const auto index = static_cast<uint64_t>(key.row_id) % (1 << kBlockShift);
  const uint64_t before = block[index / 64];
  return (block[index / 64] |= uint64_t{1} << index % 64) != before;
}

absl::Status RowIdSet::ForEachRun(
    const std::function<absl::Status(const orc::AcidKey& first, int64_t length)>& visit) const {
  std::vector<const decltype(blocks_)::value_type*> sorted;
  sorted.reserve(blocks_.size());
  for (const auto& entry : blocks_) sorted.push_back(&entry);
  std::ranges::sort(sorted, [](const auto* a, const auto* b) { return a->first < b->first; });
  for (const auto* entry : sorted) {
    const auto [write_id, bucket, number] = entry->first;
    for (size_t index = 0; index < entry->second.size(); ++index) {
      const int64_t first = (number << kBlockShift) + static_cast<int64_t>(64 * index);
      for (uint64_t bits = entry->second[index]; bits != 0;) {
        const int skipped = std::countr_zero(bits);
        SKEP_RETURN_IF_ERROR(
            visit({write_id, bucket, first + skipped}, std::countr_one(bits >> skipped)));
        bits &= bits + (uint64_t{1} << skipped);  // the carry clears the lowest run
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace skep::table
