#include "storage/compact/output_format.h"

#include <algorithm>
#include <string_view>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/compact/calendar_choice.h"

namespace skep::compact {

void OutputFormatChooser::AddInput(const std::shared_ptr<const orc::Tail>& tail) {
  if (tail->rows == 0) return;
  calendars_.try_emplace(
      {tail->CalendarUnder(defaults_), tail->CalendarMatters(tail->file_statistics)}, tail);
  // Hive streaming and Hive 3's compactor turn off the row index, and often compression with it,
  // whatever the table's settings are. Such files are never copied.
  const bool indexed = tail->StatisticsTrusted();
  if (!indexed && tail->compression == orc::Compression::kNone) return;
  if (tail->compression == orc::Compression::kLzo) return;  // which is only read
  const uint32_t stride = indexed ? *tail->row_index_stride : orc::WriterOptions().row_index_stride;
  bytes_[{tail->compression, stride, orc::HasUnreliableDecimalBounds(*tail)}] +=
      indexed ? tail->file_length : 1;
  uint64_t& block = largest_block_[tail->compression];
  block = std::max(block, tail->block_size);
}

absl::StatusOr<orc::WriterOptions> OutputFormatChooser::Choose(const Properties& properties,
                                                               bool may_copy) const {
  constexpr uint64_t kMinBlockSize = 32 << 10;  // smaller blocks compress badly
  const auto unset = [&](std::string_view name) {
    return TrimBlanks(PropertyIgnoreCase(properties, name)).empty();
  };
  SKEP_ASSIGN_OR_RETURN(orc::WriterOptions options, orc::WriterOptionsOf(properties));
  uint64_t most = 0;
  for (const auto& [format, bytes] : bytes_) {
    const auto& [compression, stride, unreliable_decimal_bounds] = format;
    if (bytes <= most || (!unset("orc.compress") && compression != options.compression)) continue;
    most = bytes;
    options.compression = compression;
    options.unreliable_decimal_bounds = unreliable_decimal_bounds;
    if (unset("orc.row.index.stride")) options.row_index_stride = stride;
    if (may_copy && unset("orc.compress.size")) {
      options.block_size = std::max(kMinBlockSize, largest_block_.at(compression));
    }
  }
  std::map<int32_t, table::BucketSources> samples;
  for (const auto& [kind, tail] : calendars_) samples[0].inserts.push_back({.tail = tail});
  options.calendar = ChooseCalendar(samples, defaults_);
  return options;
}

}  // namespace skep::compact
