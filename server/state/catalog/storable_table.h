#pragma once

#include <absl/status/status.h>

#include "storage/model/rows.h"

namespace skep::state {

// Checks that the store will load the table as it is, using the store's own type parser.
// Errors: kInvalidRequest for text that is not UTF-8 and for a type that would load as another.
absl::Status CheckStorable(const TableRow& table);

// Errors: kInvalidRequest for no columns, a repeated name or too many buckets.
absl::Status CheckSchema(const TableSchema& schema);

}  // namespace skep::state
