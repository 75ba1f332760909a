#include "storage/table/rows/row_positions.h"

#include <algorithm>

#include "storage/base/status_macros.h"
#include "storage/table/file_facts.h"

namespace skep::table {

WriteIdRange WriteIdsOf(const SourceFile& file) {
  constexpr size_t kWriteIdColumn = 2;  // originalTransaction (RW-1)
  if (file.synthetic) return {file.synthetic->write_id, file.synthetic->write_id};
  if (file.tail == nullptr || !file.tail->StatisticsTrusted()) return {};
  if (file.tail->file_statistics.size() <= kWriteIdColumn) return {};
  const orc::ColumnStatistics& column = file.tail->file_statistics[kWriteIdColumn];
  return column.int_min && column.int_max ? WriteIdRange{*column.int_min, *column.int_max}
                                          : WriteIdRange();
}

// Without a row index, seeking is no faster than reading.
absl::StatusOr<int64_t> SeekBefore(fs::FileSystem& fs, SourceFile file, const orc::AcidKey& key) {
  constexpr int64_t kCloseEnough = 1 << 16;
  if (file.tail == nullptr) {
    SKEP_ASSIGN_OR_RETURN(file.tail, ReadFileTail(fs, file.path, file.logical_length));
  }
  if (file.tail == nullptr || file.tail->row_index_stride.value_or(0) == 0) return 0;
  int64_t low = 0;
  for (auto high = static_cast<int64_t>(file.tail->rows); high - low > kCloseEnough;) {
    const int64_t middle = low + (high - low) / 2;
    SKEP_ASSIGN_OR_RETURN(const auto found, ReadRowId(fs, file, middle));
    (found && *found < key ? low : high) = middle;
  }
  return low;
}

absl::StatusOr<std::vector<orc::RowRange>> FindPositions(fs::FileSystem& fs,
                                                         const SourceFile& file,
                                                         std::span<const orc::AcidKey> keys) {
  constexpr int64_t kGap = 1 << 15;  // fewer rows are cheaper to decode than a new start
  const auto [low, high] = WriteIdsOf(file);
  auto key = std::ranges::lower_bound(keys, low, {}, &orc::AcidKey::original_write_id);
  const auto end = std::ranges::upper_bound(keys, high, {}, &orc::AcidKey::original_write_id);
  std::vector<orc::RowRange> ranges;
  if (key >= end) return ranges;
  SKEP_ASSIGN_OR_RETURN(int64_t position, SeekBefore(fs, file, *key));
  SKEP_ASSIGN_OR_RETURN(const auto source,
                        OpenSource(fs,
                                   file,
                                   {.tail = file.tail},
                                   {.columns = std::vector<std::string>(),
                                    .rows = orc::RowRange{position, INT64_MAX},
                                    .acid_runs = true,
                                    .keys = orc::KeySource::kStatistics}));
  while (key != end) {
    SKEP_ASSIGN_OR_RETURN(const auto batch, source->Next());
    if (batch == nullptr) break;
    for (const orc::AcidRun& run : batch->runs) {
      for (; key != end && *key <= run.LastKey(); ++key) {
        if (*key < run.KeyAt(0)) continue;
        const int64_t row =
            position + (key->row_id - run.row_id) / std::max<int64_t>(run.row_id_step, 1);
        if (ranges.empty() || row - ranges.back().end > kGap) ranges.push_back({row, row});
        ranges.back().end = row + 1;
      }
      position += run.length;
    }
  }
  return ranges;
}

}  // namespace skep::table
