#include "client/sql/engine/estimates.h"

#include <algorithm>
#include <set>

#include "storage/format/key_set.h"
#include "storage/format/orc/acid/acid_schema.h"
#include "storage/format/orc/read/prune.h"
#include "storage/table/partition_values.h"

namespace skep::sql {
namespace {

void ExtendRange(const std::optional<format::Literal>& value, std::optional<KeyRange>& range) {
  const std::optional<int64_t> key = value ? format::KeySet::IntegerKey(*value) : std::nullopt;
  if (!key) return;
  const KeyRange before = range.value_or(KeyRange{*key, *key});
  range = {std::min(before.low, *key), std::max(before.high, *key)};
}

ColumnEstimate EstimateFromPartitions(const TableScan& scan, size_t key) {
  const std::vector<Column>& keys = scan.table.schema.partition_columns;
  std::set<std::string> texts;
  for (const std::string& name : scan.partitions) {
    const auto values = table::PartitionValuesOf(name, keys);
    if (values.ok()) texts.insert((*values)[key].text.value_or(""));
  }
  ColumnEstimate estimate{.distinct = std::ssize(texts)};
  for (const std::string& text : texts)
    ExtendRange(format::ParseLiteral(text, keys[key].type), estimate.range);
  return estimate;
}

std::set<const orc::Tail*> TailsOf(const TableScan& scan) {
  std::set<const orc::Tail*> tails;
  for (const client::Split& split : scan.splits) {
    for (const auto& [name, pieces] : split.partitions) {
      for (const table::ScanPiece& piece : pieces) tails.insert(piece.file.tail.get());
    }
  }
  tails.erase(nullptr);
  return tails;
}

// Takes the column by its position, which is nearly always right. Null if there are none.
const orc::ColumnStatistics* FileStatistics(const orc::Tail& tail, size_t column) {
  const uint32_t row = orc::HasAcidSchema(tail) ? tail.types[0].subtypes[orc::kRowField] : 0;
  const std::vector<uint32_t>& ids = tail.types[row].subtypes;
  if (column >= ids.size() || ids[column] >= tail.file_statistics.size()) return nullptr;
  return &tail.file_statistics[ids[column]];
}

ColumnEstimate EstimateFromFiles(const TableScan& scan, size_t column) {
  ColumnEstimate estimate;
  __int128 string_bytes = 0, strings = 0;
  for (const orc::Tail* tail : TailsOf(scan)) {
    const orc::ColumnStatistics* const statistics = FileStatistics(*tail, column);
    if (statistics == nullptr) continue;
    const auto range = orc::RangeOf(*statistics,
                                    scan.columns[column].type,
                                    *tail,
                                    tail->EffectiveCalendar(),
                                    orc::StatisticsLevel::kFile,
                                    tail->rows);
    if (!range) continue;
    ExtendRange(range->min, estimate.range);
    ExtendRange(range->max, estimate.range);
    if (!statistics->string_length_sum) continue;
    string_bytes += *statistics->string_length_sum;
    strings += tail->rows;
  }
  if (strings > 0) estimate.string_bytes = static_cast<int64_t>(string_bytes / strings);
  if (estimate.range) {
    const __int128 values = __int128{estimate.range->high} - estimate.range->low + 1;
    estimate.distinct = static_cast<int64_t>(std::min<__int128>(values, scan.unfiltered_rows));
  }
  return estimate;
}

}  // namespace

ColumnEstimate EstimateValues(const TableScan& scan, size_t column) {
  const TableSchema& schema = scan.table.schema;
  const std::string& name = scan.columns[column].name;
  const Column* const key = FindColumn(schema.partition_columns, name);
  ColumnEstimate estimate =
      key != nullptr ? EstimateFromPartitions(scan, key - schema.partition_columns.data())
                     : EstimateFromFiles(scan, column);
  const auto& analyzed = scan.table.statistics;
  if (scan.has_statistics && analyzed && analyzed->columns.contains(name))
    estimate.distinct = analyzed->columns.at(name).distinct;
  return estimate;
}

}  // namespace skep::sql
