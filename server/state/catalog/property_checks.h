#pragma once

#include <absl/status/status.h>

#include "storage/model/rows.h"

namespace skep::state {

// For a table that is not external. Errors: kNotSupported for transactional=false.
absl::Status CheckManaged(const TableName& name, const Properties& properties);

// Whether `table` may get the properties `result`, of which `set` are the added or replaced ones.
// Errors: kInvalidRequest for a bad value or too many bytes; kOperationNotAllowed if the table's
// kind would change; those of CheckManaged.
absl::Status CheckPropertyChange(const TableRow& table,
                                 const Properties& set,
                                 const Properties& result);

}  // namespace skep::state
