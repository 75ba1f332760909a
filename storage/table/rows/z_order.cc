#include "storage/table/rows/z_order.h"

#include <algorithm>
#include <utility>

#include <arrow/record_batch.h>

#include "storage/base/transformed.h"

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

std::vector<uint32_t> ZOrder::Axis::RanksOf(const arrow::RecordBatch& rows) const {
  const std::vector<std::string> encoded = keys.Encode(rows);
  const std::vector<unsigned __int128> leading = Transformed(encoded, LeadingBytes);
  std::vector<uint32_t> ranks(encoded.size());
  // One step of every row's binary search at a time, so that no comparison waits for another.
  for (uint32_t step = (prefixes.size() + 1) / 2; step > 0; step /= 2) {
    for (size_t row = 0; row < ranks.size(); ++row)
      ranks[row] += step * (prefixes[ranks[row] + step - 1] < leading[row]);
  }
  for (size_t row = 0; row < ranks.size(); ++row) {
    if (encoded[row].size() > sizeof(leading[row]) && ranks[row] < prefixes.size() &&
        prefixes[ranks[row]] == leading[row])
      ranks[row] = std::ranges::lower_bound(bounds, encoded[row]) - bounds.begin();
  }
  return ranks;
}

std::vector<int64_t> ZOrder::PositionsOf(const arrow::RecordBatch& rows) const {
  std::vector<int64_t> positions(rows.num_rows());
  for (const Axis& axis : axes_) {
    const std::vector<uint32_t> ranks = axis.RanksOf(rows);
    for (size_t row = 0; row < ranks.size(); ++row)
      positions[row] = positions[row] << 1 | spread_[ranks[row]];
  }
  return positions;
}

}  // namespace skep::table
