#pragma once

#include <chrono>
#include <vector>

#include "skep/table.h"
#include "storage/model/root_marker.h"
#include "storage/model/rows.h"
#include "storage/model/trino_mode.h"

namespace skep::client {

// A table's row, as far as the server sends it, and what a client knows beside it. Value type.
struct TableInfo : TableRow {
  TrinoMode trino = {};
  std::vector<TableName> materialized_views = {};  // last built from it
  bool temporary = false;                          // known only to one SQL connection
  RootMarker root_marker = {};                     // known only in a transaction
  bool outside_roots = false;                      // likewise; only of a transactional table
  std::chrono::milliseconds stale_by{0};           // likewise; only of a replica in place

  bool is_materialized_view() const { return view && view->materialized; }
  bool partitioned() const { return !schema.partition_columns.empty(); }
};

std::vector<ColumnSpec> ColumnSpecsOf(const std::vector<Column>& columns);

}  // namespace skep::client
