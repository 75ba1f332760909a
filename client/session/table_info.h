#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "skep/table.h"
#include "storage/model/ids.h"
#include "storage/model/names.h"
#include "storage/model/root_marker.h"
#include "storage/model/table.h"

namespace skep::client {

// A table as the registry knows it. Value type.
struct TableInfo {
  TableId id;
  TableName name;
  TableKind kind = TableKind::kFullAcid;
  FileFormat format = FileFormat::kOrc;
  std::string location;  // absolute path
  TableSchema schema;
  Properties properties;
  // A `_vN` with N ≤ this is judged by adopted_aborted_txns, not by the transaction snapshot
  //
  TxnId adopted_txn_bound;
  std::vector<int64_t> adopted_aborted_txns;  // ascending
  bool trino_readers = false;                 // the server also serves Trino
  std::optional<ViewDefinition> view = {};
  std::optional<TableStatistics> statistics = {};
  std::vector<TableConstraint> constraints = {};
  std::vector<TableName> materialized_views = {};  // last built from it
  bool temporary = false;                          // known only to one SQL connection
  RootMarker root_marker = {};                     // known only in a transaction
  bool outside_roots = false;                      // likewise; only of a transactional table

  bool is_materialized_view() const { return view && view->materialized; }
  bool partitioned() const { return !schema.partition_columns.empty(); }
};

std::vector<ColumnSpec> ColumnSpecsOf(const std::vector<Column>& columns);

}  // namespace skep::client
