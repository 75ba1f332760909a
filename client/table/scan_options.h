#pragma once

#include <absl/status/statusor.h>

#include "client/session/table_info.h"
#include "storage/base/status_macros.h"
#include "storage/table/scan.h"

namespace skep::client {

// `options` with what a table's definition says about its files.
inline absl::StatusOr<table::ScanOptions> ScanOptionsFor(const TableInfo& table,
                                                         table::ScanOptions options = {}) {
  options.kind = table.kind;
  options.format = table.format;
  options.properties = table.properties;
  options.table_columns = table.schema.columns;
  SKEP_ASSIGN_OR_RETURN(options.time_defaults, orc::TimeDefaultsOf(table.properties));
  return options;
}

}  // namespace skep::client
