#pragma once

#include <absl/status/status.h>

#include "storage/model/rows.h"

namespace skep::thrift {

// Errors: kNotSupported, with the cause and the way out, if Trino would read wrong values from
// correct files of a table that is defined like this.
absl::Status CheckTrinoReadsDefinition(const TableRow& table);

}  // namespace skep::thrift
