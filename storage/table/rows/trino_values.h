#pragma once

// Values that Trino would read wrongly from a correct file.

#include <absl/status/status.h>

#include "storage/model/table.h"

namespace arrow {
class RecordBatch;
}

namespace skep::table {

// ORC stores a timestamp before 1970 one second later if its fraction is at least a millisecond.
// Trino subtracts that second for any fraction, so no encoding of a smaller one suits both readers.
//
// Errors: kValueOutOfRange with the column and row of the first such value.
absl::Status CheckTrinoReadsValues(FileFormat format, const arrow::RecordBatch& rows);

}  // namespace skep::table
