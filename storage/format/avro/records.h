#pragma once

// Converts between Avro's binary records and rows.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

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

// The text of a value of bytes or a fixed whose type has an AvroText. Errors: kValueOutOfRange.
absl::StatusOr<std::string> TextOfAvroBytes(const AvroType& type, std::string_view bytes);
// `unscaled` is in big-endian two's complement. Errors: kValueOutOfRange.
absl::StatusOr<std::string> TextOfDecimal(std::string_view unscaled, std::optional<int64_t> scale);
// MySQL's TIME may be negative, and longer than a day.
std::string TimeOfDayText(int64_t count, int64_t units_per_second);

// Appends one row. `columns` and `record` must be made one from the other. Errors:
// kValueOutOfRange.
absl::Status EncodeAvroRecord(const arrow::RecordBatch& rows,
                              int64_t row,
                              const std::vector<Column>& columns,
                              const AvroType& record,
                              std::string* out);

}  // namespace skep::format
