#pragma once

// The column statistics of engines, which are attachments of a table or partition.

#include <map>
#include <string>
#include <vector>

#include "server/thrift/caller.h"

namespace skep::thrift {

// By partition; the empty name stands for the table.
using StatisticsByPartition = std::map<std::string, std::vector<hive::ColumnStatisticsObj>>;

// Those of `columns`, or if that is null of all. Leaves out what was gathered for a column that has
// since been dropped or has another type, and partitions without any. Checks no role.
StatisticsByPartition ReadStatistics(Caller& caller,
                                     const TableRow& table,
                                     Text engine,
                                     const Strings& partitions,
                                     const Strings* columns);

hive::ColumnStatistics StatisticsOf(const TableRow& table,
                                    Text engine,
                                    const StatisticsByPartition::value_type& entry);

// Makes `total` describe the rows of both. The number of distinct values becomes a lower bound,
// and sketches are dropped.
void MergeStatistics(const hive::ColumnStatisticsData& more, hive::ColumnStatisticsData& total);

}  // namespace skep::thrift
