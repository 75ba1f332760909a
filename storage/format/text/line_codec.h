#pragma once

// The row encodings of text files: Hive's LazySimpleSerDe and JsonSerDe.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/format/column_builder.h"
#include "storage/model/table.h"

namespace skep::format {

// Converts between one row and one line without its terminator. Thread-compatible.
class LineCodec {
 public:
  virtual ~LineCodec() = default;

  // Appends one value to every column, or leaves all of them alone if the line holds no row.
  virtual absl::Status Parse(std::string_view line, BatchBuilder& rows) = 0;
  // Errors: kValueOutOfRange if the line would not read back as the same row.
  virtual absl::Status Format(const arrow::RecordBatch& rows, int64_t row, std::string* out) = 0;
};

// Both fail with kNotSupported for column types and settings that they cannot handle.
absl::StatusOr<std::unique_ptr<LineCodec>> MakeDelimitedCodec(const std::vector<Column>& columns,
                                                              const Properties& properties);
absl::StatusOr<std::unique_ptr<LineCodec>> MakeJsonCodec(const std::vector<Column>& columns);

}  // namespace skep::format
