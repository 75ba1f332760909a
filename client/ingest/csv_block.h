#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>
#include <arrow/csv/parser.h>

#include "client/ingest/csv_layout.h"

namespace skep::ingest {

using Fields = std::span<const std::string_view>;

// Consecutive rows with the same number of fields.
struct CsvBlock {
  std::unique_ptr<arrow::csv::BlockParser> parser;  // owns the fields' bytes
  std::vector<std::string_view> fields;             // row by row
  std::vector<bool> starts_quoted;                  // by row
  size_t rows = 0;
  size_t bytes = 0;       // of the text; 0 if it has no complete row
  bool too_wide = false;  // the first row has too many fields, and was not parsed

  Fields Row(size_t row) const {
    const size_t width = fields.size() / rows;
    return Fields(fields).subspan(row * width, width);
  }
};

// Arrow parses rows of one width, so a block ends before a row of another. `width` is a guess at
// the first row's, and is corrected.
absl::StatusOr<CsvBlock> ParseCsvBlock(std::string_view text,
                                       const CsvLayout& layout,
                                       int64_t max_rows,
                                       int32_t* width);

}  // namespace skep::ingest
