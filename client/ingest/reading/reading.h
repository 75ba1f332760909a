#pragma once

// The rule by which delimited text is read. RFC 4180 with a header, a decimal point and empty
// fields for NULL holds unless the input has evidence against it. If the evidence leaves one other
// reading, that is taken. If it leaves several that give different values, the load stops.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "client/ingest/csv/csv_block.h"
#include "client/ingest/source_options.h"
#include "storage/model/hive_type.h"

namespace skep::ingest {

// Longer rows play no part in the reading, so the header, or else the first row, has to fit.
inline constexpr size_t kMaxLayoutRowBytes = 1 << 20;
inline constexpr char kHiveDelimiter = '\x01';
inline constexpr char kNoDelimiter = '\xFF';  // for one column that nothing quotes

struct Reading : CsvLayout {
  bool header = true;
  std::vector<std::string> first_row = {};  // the header, or else the first row
  size_t first_row_begin = 0;               // byte offsets; a title comes before
  size_t rows_begin = 0;
  char newline = '\n';
  bool has_returns = false;  // before the line feeds
  bool quotes_all = false;   // quotes say nothing about a field, so "" can be null
  bool from_client = false;  // the header is like Beeline's or sqlcmd's
  bool from_sqlcmd = false;  // it ends with that program's count of rows
  bool has_names = false;    // the header could not be a row

  bool has_tabs() const { return parse.delimiter == '\t' || parse.delimiter == kNoDelimiter; }
  bool is_hive_text() const { return parse.delimiter == kHiveDelimiter; }
  // Whether it is what a spreadsheet saves as CSV, as opposed to what a database dumps.
  bool is_plain() const {
    return header && !from_client && (parse.delimiter == ',' || parse.delimiter == ';');
  }
};

// The text of an input that has been read and not consumed.
struct TextSample {
  const std::string& name;
  std::string_view text;
  int64_t line = 1;  // of the first byte
  bool at_end = false;
  const SourceOptions& options;

  std::string Place(size_t offset) const;  // "FILE, line N"
};

// A row in one reading, and the options that choose it.
struct Alternative {
  std::vector<std::string> fields;
  std::string options;
};
absl::Status SeveralReadings(const std::string& place, const std::vector<Alternative>& readings);
std::string QuotedFields(const std::vector<std::string>& fields);

// Finds the delimiter, unless it is given, and the header among the first 20 rows. `columns` is
// empty if the table does not exist, and `in_order` has those of a row without a header. Returns
// nullopt if the text so far has no such row.
absl::StatusOr<std::optional<Reading>> ChooseLayout(const TextSample& sample,
                                                    char delimiter,
                                                    const std::vector<Column>& columns,
                                                    const std::vector<Column>& in_order);

// Decides what quotes and backslashes mean, as far as the complete rows of the sample depend on it.
// `typed` says of each field of a row whether its column does not hold text. Returns whether
// anything was decided.
absl::StatusOr<bool> ChooseEscapes(const TextSample& sample,
                                   const std::vector<bool>& typed,
                                   Reading& reading);

}  // namespace skep::ingest
