#include "storage/format/orc/acid/implied_keys.h"

#include <array>
#include <utility>
#include <vector>

#include "storage/format/orc/acid/acid_schema.h"

namespace skep::orc {
namespace {

std::optional<AcidRun> RunOfStatistics(const std::vector<ColumnStatistics>& statistics,
                                       uint64_t rows) {
  enum Field { kOperation, kOriginalWriteId, kBucket, kRowId, kCurrentWriteId };
  if (statistics.size() <= kRowField || rows == 0) return std::nullopt;
  std::array<int64_t, kRowField> first{};
  for (size_t field = 0; field < kRowField; ++field) {
    const ColumnStatistics& column = statistics[field + 1];
    if (column.values != rows || !column.int_min || !column.int_max) return std::nullopt;
    const __int128 span = __int128{*column.int_max} - *column.int_min;
    if (span != (field == kRowId ? rows - 1 : 0)) return std::nullopt;
    first[field] = *column.int_min;
  }
  if (first[kOperation] != 0 || !std::in_range<int32_t>(first[kBucket])) return std::nullopt;
  return AcidRun{.length = static_cast<int64_t>(rows),
                 .original_write_id = first[kOriginalWriteId],
                 .bucket = static_cast<int32_t>(first[kBucket]),
                 .row_id = first[kRowId],
                 .row_id_step = 1,
                 .current_write_id = first[kCurrentWriteId]};
}

}  // namespace

std::optional<AcidRun> ImpliedKeys(const Tail& tail, size_t stripe) {
  if (!tail.checksum || !tail.StatisticsTrusted()) return std::nullopt;
  const uint64_t rows = tail.stripes[stripe].rows;
  if (tail.stripes.size() == 1) return RunOfStatistics(tail.file_statistics, rows);
  if (tail.stripe_statistics.empty()) return std::nullopt;
  return RunOfStatistics(tail.stripe_statistics.Of(stripe), rows);
}

}  // namespace skep::orc
