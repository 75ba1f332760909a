#include "storage/table/rows/z_order.h"

#include <algorithm>
#include <utility>

#include <arrow/record_batch.h>

namespace skep::table {
namespace {

// Two columns then have a million positions, which is finer than the row groups of a billion rows.
constexpr size_t kMaxRankBits = 10;
constexpr size_t kMaxBoundBytes = 256;

unsigned __int128 LeadingBytes(const std::string& key) {
  uint64_t words[2] = {};
  key.copy(reinterpret_cast<char*>(words), sizeof(words));
  return static_cast<unsigned __int128>(__builtin_bswap64(words[0])) << 64 |
         __builtin_bswap64(words[1]);
}

}  // namespace

ZOrder::ZOrder(const std::vector<SortColumn>& columns) {
  for (const SortColumn& column : columns) axes_.push_back({RowKeys({column})});
  spread_.resize(size_t{1} << std::min(kMaxRankBits, 63 / columns.size()));
  for (size_t rank = 1; rank < spread_.size(); ++rank)
    spread_[rank] = spread_[rank / 2] << columns.size() | static_cast<int64_t>(rank % 2);
}

void ZOrder::AddSample(const arrow::RecordBatch& rows) {
  const absl::MutexLock lock(&sampling_);
  for (Axis& axis : axes_) {
    for (const std::string& key : axis.keys.Encode(rows))
      axis.bounds.push_back(key.substr(0, kMaxBoundBytes));
  }
}

void ZOrder::FinishSample() {
  for (Axis& axis : axes_) {
    std::vector<std::string> sample = std::exchange(axis.bounds, {});
    std::ranges::sort(sample);
    for (size_t rank = 1; rank < spread_.size() && !sample.empty(); ++rank) {
      axis.bounds.push_back(sample[rank * sample.size() / spread_.size()]);
      axis.prefixes.push_back(LeadingBytes(axis.bounds.back()));
    }
  }
}

size_t ZOrder::Axis::RankOf(const std::string& key) const {
  const unsigned __int128 prefix = LeadingBytes(key);
  size_t rank = 0;
  // Without a branch, which would be mispredicted half of the time.
  for (size_t step = (prefixes.size() + 1) / 2; step > 0; step /= 2)
    rank += step * (prefixes[rank + step - 1] < prefix);
  if (key.size() <= sizeof(prefix) || rank == prefixes.size() || prefixes[rank] != prefix)
    return rank;
  return std::ranges::lower_bound(bounds, key) - bounds.begin();
}

std::vector<int64_t> ZOrder::PositionsOf(const arrow::RecordBatch& rows) const {
  std::vector<int64_t> positions(rows.num_rows());
  for (size_t i = 0; i < axes_.size(); ++i) {
    const std::vector<std::string> keys = axes_[i].keys.Encode(rows);
    for (size_t row = 0; row < keys.size(); ++row)
      positions[row] |= spread_[axes_[i].RankOf(keys[row])] << (axes_.size() - 1 - i);
  }
  return positions;
}

}  // namespace skep::table
