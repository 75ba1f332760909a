#pragma once

#include <absl/status/status.h>

#include "storage/model/rows.h"

namespace skep::state {

// Brings a new table into the form in which the store will load it, using the store's own type
// parser. Only the case of struct field names can change.
// Errors: kInvalidRequest for text that is not UTF-8 and for a type that would load as another.
absl::Status MakeStorable(TableRow& table);

// Errors: kInvalidRequest for no columns, a repeated name or too many buckets.
absl::Status CheckSchema(const TableSchema& schema);

}  // namespace skep::state
