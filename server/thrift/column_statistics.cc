#include "server/thrift/column_statistics.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "proto/hive/attachments.h"
#include "proto/hive/table_conversion.h"

namespace skep::thrift {
namespace {

constexpr size_t kPartitionsPerRead = 50;

long double OrderOf(long double value) { return value; }
long double OrderOf(const hive::Date& value) { return value.daysSinceEpoch; }
long double OrderOf(const hive::TimestampValue& value) { return value.secondsSinceEpoch; }
long double OrderOf(const hive::Decimal& value) {
  long double unscaled =
      !value.unscaled.empty() && static_cast<int8_t>(value.unscaled[0]) < 0 ? -1 : 0;
  for (const char byte : value.unscaled) unscaled = unscaled * 256 + static_cast<uint8_t>(byte);
  return unscaled * std::pow(10.0L, -value.scale);
}

template <class Data>
void MergeData(const Data& more, Data& total) {
  total.numNulls += more.numNulls;
  total.__isset.bitVectors = false;
  if constexpr (requires { total.numDVs; }) total.numDVs = std::max(total.numDVs, more.numDVs);
  if constexpr (requires { total.numTrues; }) {
    total.numTrues += more.numTrues;
    total.numFalses += more.numFalses;
  }
  if constexpr (requires { total.maxColLen; }) {
    total.maxColLen = std::max(total.maxColLen, more.maxColLen);
    total.avgColLen = std::max(total.avgColLen, more.avgColLen);
  }
  if constexpr (requires { total.lowValue; }) {
    total.__isset.histogram = false;
    if (more.__isset.lowValue &&
        (!total.__isset.lowValue || OrderOf(more.lowValue) < OrderOf(total.lowValue)))
      total.__set_lowValue(more.lowValue);
    if (more.__isset.highValue &&
        (!total.__isset.highValue || OrderOf(more.highValue) > OrderOf(total.highValue)))
      total.__set_highValue(more.highValue);
  }
}

bool FitsColumn(const TableRow& table, const hive::ColumnStatisticsObj& statistics) {
  const Column* const column = FindColumn(table.schema, statistics.colName);
  hive::FieldSchema field;
  field.type = statistics.colType;
  const auto gathered = hive::ColumnsOf({field});
  return column != nullptr && (!gathered.ok() || gathered->front().type.kind == column->type.kind);
}

}  // namespace

StatisticsByPartition ReadStatistics(Caller& caller,
                                     const TableRow& table,
                                     Text engine,
                                     const Strings& partitions,
                                     const Strings* columns) {
  Strings keys;
  if (columns == nullptr) {
    for (const Column& column : table.schema.columns)
      keys.push_back(hive::StatisticsKey(engine, column.name));
  } else {
    for (Text column : *columns) keys.push_back(hive::StatisticsKey(engine, column));
  }
  StatisticsByPartition result;
  for (size_t first = 0; first < partitions.size(); first += kPartitionsPerRead) {
    const Attachments page = caller.Read([&](const state::State& state) {
      Attachments found;
      for (size_t i = first; i < std::min(partitions.size(), first + kPartitionsPerRead); ++i) {
        for (Text key : keys) {
          const std::string_view value = state.catalog().AttachmentOf(table.id, partitions[i], key);
          if (!value.empty()) found.push_back({partitions[i], "", std::string(value)});
        }
      }
      return found;
    });
    for (const Attachment& one : page) {
      auto statistics = Check(hive::Decode<hive::ColumnStatisticsObj>(one.value));
      if (FitsColumn(table, statistics)) result[one.partition].push_back(std::move(statistics));
    }
  }
  return result;
}

hive::ColumnStatistics StatisticsOf(const TableRow& table,
                                    Text engine,
                                    const StatisticsByPartition::value_type& entry) {
  hive::ColumnStatistics result;
  result.statsDesc.isTblLevel = entry.first.empty();
  result.statsDesc.dbName = table.name.database;
  result.statsDesc.tableName = table.name.table;
  result.statsDesc.__set_catName("hive");
  if (!entry.first.empty()) result.statsDesc.__set_partName(entry.first);
  result.statsObj = entry.second;
  result.__set_engine(engine.empty() ? "hive" : engine);
  return result;
}

void MergeStatistics(const hive::ColumnStatisticsData& more, hive::ColumnStatisticsData& total) {
  // Only the member that is set is ever sent.
  MergeData(more.booleanStats, total.booleanStats);
  MergeData(more.longStats, total.longStats);
  MergeData(more.doubleStats, total.doubleStats);
  MergeData(more.stringStats, total.stringStats);
  MergeData(more.binaryStats, total.binaryStats);
  MergeData(more.decimalStats, total.decimalStats);
  MergeData(more.dateStats, total.dateStats);
  MergeData(more.timestampStats, total.timestampStats);
}

}  // namespace skep::thrift
