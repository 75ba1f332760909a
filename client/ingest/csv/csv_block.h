#pragma once

// Splits delimited text into fields. Arrow's parser will not do: it accepts text after a closing
// quote, which joins rows silently, and it knows no escape such as \n.

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include <arrow/csv/options.h>

#include "skep/ingest.h"

namespace skep::ingest {

using Fields = std::span<const std::string_view>;

inline constexpr std::string_view kNullMarker = "\\N";

inline constexpr int32_t kMaxCsvFields = 65'536;

inline bool IsBlankField(std::string_view field) {
  return std::ranges::all_of(field, [](char c) { return c == ' ' || c == '\t'; });
}

struct CsvLayout {
  arrow::csv::ParseOptions parse;
  Escapes escapes = Escapes::kNone;
  bool padded = false;          // the header has a space after each delimiter, and so have the rows
  bool bare_line_feeds = true;  // end the lines, so with Escapes::kAll a carriage return is text
  bool lone_cr_is_text = false;  // pandas does not quote it
  bool has_quotes = false;       // they are known to enclose fields
  bool marks_nulls = false;      // null is written \N, so an empty field is a string
  bool spells_nulls = false;     // likewise as NULL between tabs, as by mysql, which quotes nothing
};

// Why a row was not parsed.
enum class CsvStop {
  kNone,        // there is no complete row, or it belongs to the next block
  kUndecided,   // the escapes are kDetect, and it has a backslash or the first quotes
  kTooWide,     // more than kMaxCsvFields
  kAfterQuote,  // text follows a closing quote
  kBadEscape,
};

enum class FieldForm : uint8_t { kBare, kQuoted, kEscaped };

inline bool AreBare(Fields fields, const FieldForm* forms) {
  return std::all_of(
      forms, forms + fields.size(), [](auto form) { return form == FieldForm::kBare; });
}
inline bool IsBlankRow(Fields fields, const FieldForm* forms) {
  return std::ranges::all_of(fields, IsBlankField) && AreBare(fields, forms);
}

// Consecutive rows with the same number of fields, which point into the text or into the block.
struct CsvBlock {
  std::vector<std::string_view> fields;  // row by row
  std::vector<FieldForm> forms;          // by field
  std::vector<size_t> starts;            // by row, in the text
  std::unique_ptr<char[]> unescaped;
  size_t rows = 0;
  size_t row_width = 0;
  size_t bytes = 0;               // of the text; 0 if it begins with no complete row
  CsvStop stop = CsvStop::kNone;  // of the row after the block

  size_t width() const { return row_width; }
  Fields Row(size_t row) const { return Fields(fields).subspan(row * width(), width()); }
  const FieldForm* Forms(size_t row) const { return forms.data() + row * width(); }
};

// A block ends before a row of another width.
CsvBlock SplitCsv(std::string_view text, const CsvLayout& layout, int64_t max_rows);
// About the first MiB of rows, in at least one block.
std::vector<CsvBlock> SplitBlocks(std::string_view text, const CsvLayout& layout);

}  // namespace skep::ingest
