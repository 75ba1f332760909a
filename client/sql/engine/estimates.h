#pragma once

#include <cstddef>

#include "client/sql/engine/table_scan.h"

namespace skep::sql {

// From the names of the partitions, the statistics in the files' footers and those of ANALYZE.
// Reads nothing. `column` is an index into `scan.columns`.
ColumnEstimate EstimateValues(const TableScan& scan, size_t column);

}  // namespace skep::sql
