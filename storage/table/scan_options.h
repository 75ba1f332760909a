#pragma once

#include <absl/status/statusor.h>

#include "storage/base/status_macros.h"
#include "storage/model/rows.h"
#include "storage/table/scan.h"

namespace skep::table {

// `options` with what a table's definition says about its files.
inline absl::StatusOr<ScanOptions> ScanOptionsFor(const TableRow& table, ScanOptions options = {}) {
  options.kind = table.kind;
  options.format = table.format;
  options.properties = table.properties;
  options.table_columns = table.schema.columns;
  SKEP_ASSIGN_OR_RETURN(options.time_defaults, orc::TimeDefaultsOf(table.properties));
  return options;
}

}  // namespace skep::table
