#include "client/ingest/csv_block.h"

#include <optional>
#include <utility>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/arrow_status.h"

namespace skep::ingest {

absl::StatusOr<CsvBlock> ParseCsvBlock(std::string_view text,
                                       const CsvLayout& layout,
                                       int64_t max_rows,
                                       int32_t* width) {
  std::optional<std::pair<size_t, int32_t>> odd_row;  // offset and width
  arrow::csv::ParseOptions options = layout.parse;
  options.invalid_row_handler = [&](const arrow::csv::InvalidRow& row) {
    odd_row.emplace(row.text.data() - text.data(), row.actual_columns);
    return arrow::csv::InvalidRowResult::Error;
  };
  CsvBlock block;
  block.parser = std::make_unique<arrow::csv::BlockParser>(options, *width, -1, max_rows);
  uint32_t bytes = 0;
  const arrow::Status status = block.parser->Parse(text, &bytes);
  if (odd_row) {
    const bool first = text.find_first_not_of("\r\n") >= odd_row->first;
    if (first && odd_row->second > kMaxCsvFields) return CsvBlock{.too_wide = true};
    if (first) *width = odd_row->second;
    return ParseCsvBlock(first ? text : text.substr(0, odd_row->first), layout, max_rows, width);
  }
  SKEP_RETURN_IF_ERROR(format::FromArrow(status));
  block.bytes = bytes;
  block.rows = block.parser->num_rows();
  block.fields.resize(block.rows * *width);
  for (int32_t column = 0; column < *width && block.rows > 0; ++column) {
    size_t at = column;
    SKEP_RETURN_IF_ERROR(format::FromArrow(block.parser->VisitColumn(
        column, [&](const uint8_t* data, uint32_t size, bool quoted, auto...) {
          if (column == 0) block.starts_quoted.push_back(quoted);
          const std::string_view field(reinterpret_cast<const char*>(data), size);
          block.fields[at] = layout.padded ? TrimBlanks(field) : field;
          at += *width;
          return arrow::Status::OK();
        })));
  }
  return block;
}

}  // namespace skep::ingest
