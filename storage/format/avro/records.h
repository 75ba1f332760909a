#pragma once

// Converts between Avro's binary records and rows.

#include <string>
#include <vector>

#include <absl/status/status.h>

#include "storage/format/avro/container.h"
#include "storage/format/avro/resolution.h"
#include "storage/format/column_builder.h"
#include "storage/format/stored_time.h"

namespace skep::format {

// Appends the records of a decompressed block; each child's `field` is its column in `rows`.
// Errors: kCorruptFile, kValueOutOfRange.
absl::Status DecodeAvroRecords(const std::string& path,
                               const AvroBlock& block,
                               const AvroReading& reading,
                               const StoredTime& time,
                               BatchBuilder& rows);

// Appends one row. `columns` and `record` must be made one from the other. Errors:
// kValueOutOfRange.
absl::Status EncodeAvroRecord(const arrow::RecordBatch& rows,
                              int64_t row,
                              const std::vector<Column>& columns,
                              const AvroType& record,
                              std::string* out);

}  // namespace skep::format
