#pragma once

// Converts between Avro's binary records and rows, using libavro.

#include <avro.h>

#include <memory>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/avro/layout.h"
#include "storage/format/avro/schema.h"
#include "storage/format/column_builder.h"
#include "storage/format/stored_time.h"

namespace skep::format {

// One reusable record of a file's schema. Thread-compatible.
class AvroRecord {
 public:
  // `path` is for messages. Errors: as ParseAvroSchema.
  static absl::StatusOr<std::unique_ptr<AvroRecord>> Make(const std::string& path,
                                                          const std::string& schema);
  ~AvroRecord();
  AvroRecord(const AvroRecord&) = delete;
  AvroRecord& operator=(const AvroRecord&) = delete;

  const std::vector<Column>& columns() const { return columns_; }

  // Appends the `count` records in `bytes` to `rows`. Errors: kCorruptFile, kValueOutOfRange.
  absl::Status Decode(std::string_view bytes,
                      int64_t count,
                      const StoredTime& time,
                      BatchBuilder& rows);
  // Appends one row to `out`. The schema must be FormatAvroSchema(columns). Errors:
  // kValueOutOfRange.
  absl::Status Encode(const arrow::RecordBatch& rows,
                      const std::vector<Column>& columns,
                      int64_t row,
                      std::string* out);

 private:
  AvroRecord() = default;

  std::string path_;
  AvroType type_;
  AvroLayout layout_;
  std::vector<Column> columns_;
  avro_value_t value_{};
};

}  // namespace skep::format
