#pragma once

// Release 0.2.0 kept materialized views and statistics in table properties, and its clients, stores
// and exports still have them there. Nothing outside this file knows those keys.

#include <string_view>
#include <vector>

#include "storage/model/rows.h"

namespace skep::state {

// Moves such properties into the table's view and statistics. Returns whether there were any. A
// value that cannot be understood stays a property, except that of a version, which makes the view
// stale.
bool AbsorbLegacyProperties(TableRow& table);

// The table's properties as clients see them. `views` are the materialized views built from it.
Properties WithLegacyProperties(const TableRow& table, const std::vector<TableName>& views = {});

// Whether a commit that sets this property has rebuilt `view`.
bool IsLegacyRebuildKey(std::string_view key, const TableName& view);

}  // namespace skep::state
