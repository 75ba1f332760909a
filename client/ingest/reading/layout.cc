#include <algorithm>
#include <span>
#include <tuple>
#include <utility>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/ingest/column_names.h"
#include "client/ingest/csv/query_output.h"
#include "client/ingest/reading/column_types.h"
#include "client/ingest/reading/nulls.h"
#include "client/ingest/reading/reading.h"
#include "client/ingest/reading/row_filter.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"
#include "storage/fs/file_system.h"

namespace skep::ingest {
namespace {

constexpr size_t kMaxTitleRows = 20;
constexpr size_t kLayoutRows = 50;

struct SampleRow {
  std::vector<std::string> cells;
  size_t begin = 0;
  size_t end = 0;
  int64_t filled = 0;  // cells that are not blank
  int64_t quoted = 0;
};
using SampleRows = std::span<const SampleRow>;

// The first complete rows that are not blank, each with the first escapes that can read it. A title
// need not be well formed, and a bad row is reported when it is loaded.
std::vector<SampleRow> SplitSample(const TextSample& sample, const CsvLayout& layout) {
  std::vector<CsvLayout> attempts(3, layout);
  if (layout.escapes == Escapes::kDetect) {
    attempts[0].escapes = Escapes::kNone;
    attempts[1].escapes = Escapes::kQuoted;
  }
  attempts[2] = {.parse = {.delimiter = layout.parse.delimiter, .quoting = false}};
  std::vector<SampleRow> rows;
  for (size_t at = 0; rows.size() < kLayoutRows;) {
    at = sample.text.find_first_not_of("\r\n", at);
    if (at == std::string_view::npos) break;
    CsvBlock block;
    for (const CsvLayout& attempt : attempts) {
      block = SplitCsv(sample.text.substr(at, kMaxLayoutRowBytes), attempt, 1);
      if (block.rows > 0 || (block.stop == CsvStop::kNone && !sample.at_end)) break;
    }
    if (block.rows == 0) break;
    SampleRow row{.cells = {block.fields.begin(), block.fields.end()},
                  .begin = at,
                  .end = at + block.bytes,
                  .filled = std::ranges::count(block.fields, false, IsBlankField),
                  .quoted = std::ranges::count(block.forms, FieldForm::kQuoted)};
    at = row.end;
    if (row.filled > 0 || (!sample.options.header && rows.empty())) rows.push_back(std::move(row));
  }
  return rows;
}

// Whether a field of these rows holds only numbers, times or booleans, apart from a repeated
// header.
bool IsTypedField(SampleRows rows, size_t field, const SampleRow* header) {
  ValueEvidence values;
  for (const SampleRow& row : rows) {
    // The first field may have a byte order mark.
    const bool repeats = header != nullptr &&
                         std::ranges::equal(std::span(row.cells).subspan(row.cells.size() > 1),
                                            std::span(header->cells).subspan(row.cells.size() > 1),
                                            AsciiEqualsIgnoreCase);
    if (field < row.cells.size() && !repeats && !IsWordForNull(row.cells[field]))
      values.Add(row.cells[field]);
  }
  return !IsTextType(values.Type());
}

// Whether the first row has a word above a column of other values, as a header does.
bool HasNames(SampleRows rows) {
  const SampleRows below = rows.subspan(rows.size() > 3 ? 2 : 1);  // the second may hold units
  for (size_t i = 0; i < rows[0].cells.size(); ++i) {
    const std::string& cell = rows[0].cells[i];
    if (!IsWordForNull(cell) && !LooksLikeValue(cell) &&
        (IsTypedField(below, i, rows.data()) || IsTypedField(rows.subspan(1), i, rows.data())))
      return true;
  }
  return false;
}

// Whether the second row has words in just those fields that are typed below it. One word alone may
// be a value such as "unknown", unless it is short, has symbols or stands beside a gap.
bool HasUnits(SampleRows rows) {
  int words = 0, signs = 0;
  for (size_t i = 0; rows.size() > 2 && i < rows[1].cells.size(); ++i) {
    const std::string& cell = rows[1].cells[i];
    signs += IsBlankField(cell) || cell == "-";
    if (IsWordForNull(cell) || !IsTypedField(rows.subspan(2), i, rows.data())) continue;
    if (LooksLikeValue(cell)) return false;
    // A code such as A12 has digits, and so has a unit such as kg/m3.
    words +=
        std::ranges::count_if(cell, absl::ascii_isdigit) <= (absl::ascii_isupper(cell[0]) ? 0 : 1);
    signs += cell.size() <= 3 || !std::ranges::all_of(cell, absl::ascii_isalpha);
  }
  return words > 0 && words + signs > 1 && rows[1].cells != rows[0].cells;
}

// The header of a pivot table has words, and then years or other labels in ascending order.
bool MayBePivotHeader(const std::vector<std::string>& cells) {
  std::vector<std::pair<size_t, std::string>> labels;
  for (const std::string& cell : cells) {
    if (LooksLikeValue(cell)) {
      labels.emplace_back(cell.size(), cell);
    } else if (!labels.empty() && !IsBlankField(cell)) {
      return false;
    }
  }
  const auto is_year = [](const auto& label) {
    return label.first == 4 && label.second >= "1900" && label.second < "2100";
  };
  return cells.size() == 1 || std::ranges::all_of(labels, is_year) ||
         (labels.size() > 1 && std::ranges::is_sorted(labels));
}

// pandas gives no name to its index, which comes first. Further right, a lone name may be an
// indented title, unless the next row is no header: it has a number, or a value that the rows below
// it repeat, as they do the outer level of an index.
bool HasUnnamedIndex(SampleRows rows) {
  const std::vector<std::string>& names = rows[0].cells;
  if (!names.front().empty()) return false;
  if (names.size() == 2) return true;
  if (rows.size() == 1 || IsBlankField(names.back())) return false;
  const std::vector<std::string>& next = rows[1].cells;
  const auto repeats_a_value = [&](const SampleRow& row) {
    for (size_t i = 0; i < std::min(next.size(), row.cells.size()); ++i) {
      if (!next[i].empty() && next[i] == row.cells[i]) return row.cells != next;
    }
    return false;
  };
  return std::ranges::any_of(next, LooksLikeValue) ||
         std::ranges::any_of(rows.subspan(2), repeats_a_value);
}

bool HasMarker(const SampleRow& row) { return std::ranges::count(row.cells, kNullMarker) > 0; }

bool HasOnlyBlanksAfter(const SampleRow& row, size_t width) {
  return row.cells.size() >= width &&
         std::ranges::all_of(std::span(row.cells).subspan(width), IsBlankField);
}

// Whether the rows above `rows[index]` can be a title.
bool AreTitles(SampleRows rows, size_t index, bool has_columns) {
  const SampleRow& header = rows[index];
  return std::ranges::all_of(rows.first(index), [&](const SampleRow& row) {
    const bool adjacent = row.end == header.begin && !row.cells[0].starts_with('#');
    if (header.filled == 1) return has_columns && row.filled == 1 && !adjacent;
    if (!has_columns && adjacent && row.cells.size() == 2 && header.filled == 2 &&
        !HasNames(rows.subspan(index)))
      return false;
    // A wider row among others may have a value that is also the name of a column.
    if (2 * row.filled > header.filled && std::ranges::any_of(header.cells, LooksLikeValue))
      return false;
    // A nearly full line directly above is more likely a header that lacks a name.
    return (row.filled == 1 || row.cells.size() != header.cells.size()) &&
           row.filled < header.filled &&
           (has_columns || !adjacent || 2 * row.filled <= header.filled);
  });
}

// A delimiter and a first row. Of the members that rank it, each counts more than the later ones.
struct Candidate {
  Reading reading;
  std::vector<SampleRow> rows;  // from that row on
  int64_t matched = 0;          // the table's columns
  int64_t percent = 0;          // of the rows that are as wide; 0 for one column
  bool on_top = true;
  bool fits_types = false;
  bool proven = false;  // by quotes, or by a byte that values hardly have

  auto rank() const { return std::tie(matched, percent, on_top, fits_types, proven); }
};

class LayoutChooser {
 public:
  LayoutChooser(const TextSample& sample,
                char delimiter,
                const std::vector<Column>& columns,
                const std::vector<Column>& in_order)
      : sample_(sample), delimiter_(delimiter), named_(columns), columns_(in_order) {}

  absl::StatusOr<std::optional<Reading>> Choose() {
    const absl::StatusOr<std::optional<Candidate>> found = BestCandidate(options_.header);
    std::optional<Candidate> best = found.value_or(std::nullopt);
    const bool may_lack_header = options_.header && options_.header_rows == 0;
    if (may_lack_header && found.ok() && !best && !columns_.empty()) {
      best = BestCandidate(/*header=*/false).value_or(std::nullopt);
      if (best && !(best->matched > 0 && best->fits_types && IsRow(*best))) best.reset();
    } else if (may_lack_header && best && columns_.empty() && best->on_top) {
      best->reading.header = HasNames(best->rows) || !IsRow(*best);
    }
    const bool takes_lines =
        !options_.header && columns_.size() == 1 && IsTextType(columns_[0].type);
    const auto screen =
        DescribeScreenLayout(sample_.text,
                             best && best->rows[0].cells.size() > 1,
                             sample_.line > 1 || sample_.text.find_first_of("\r\n") == 0);
    if (screen && options_.delimiter == 0 && !takes_lines)
      return InputError(sample_.name, *screen + ". If it is CSV after all, give --delimiter");
    SKEP_RETURN_IF_ERROR(found.status());
    if (!best) return std::nullopt;
    Describe(*best);
    if (best->reading.header) SKEP_RETURN_IF_ERROR(ReadHeader(*best));
    return best->reading;
  }

 private:
  // Hive and sqlcmd quote nothing, so in one column a comma is part of the value.
  bool IsRaw() const {
    return !options_.quoting && options_.null_text == "NULL" && !options_.ignore_extra_columns;
  }

  std::string Delimiters(bool header) const {
    if (delimiter_ != 0) return {delimiter_};
    if (!header && columns_.size() == 1 && IsRaw()) return "\t";
    // MySQL writes a BIT as Hive's delimiter, between tabs.
    const std::string_view line = sample_.text.substr(0, sample_.text.find('\n'));
    const bool has_bit = std::ranges::count(SplitText(line, '\t'), "\x01") > 0 && line.size() > 1;
    return has_bit ? ",;\t|" : ",;\t|\x01";
  }

  // Whether the fields have the types of their columns.
  bool FitsTypes(const SampleRow& row) const {
    for (size_t i = 0; i < std::min(row.cells.size(), columns_.size()); ++i) {
      const HiveType& type = columns_[i].type;
      if (format::IsPrimitive(type) && !IsTextType(type) && !IsWordForNull(row.cells[i]) &&
          !LooksLikeValue(row.cells[i]) &&
          (type.kind != TypeKind::kBoolean || row.cells[i].size() > 1))
        return false;
    }
    return true;
  }

  // Whether there is evidence that the first row is no header.
  bool IsRow(const Candidate& candidate) const {
    const std::vector<std::string>& cells = candidate.rows[0].cells;
    if (candidate.reading.is_hive_text() || HasMarker(candidate.rows[0])) return true;
    for (size_t i = 0; i < cells.size(); ++i) {
      const bool typed = columns_.empty() ? IsTypedField(candidate.rows, i, nullptr)
                                          : i < columns_.size() && !IsTextType(columns_[i].type);
      if (typed && LooksLikeValue(cells[i]))
        return !MayBePivotHeader(cells) || std::ranges::any_of(candidate.rows, HasMarker);
    }
    return false;
  }

  std::optional<Candidate> Rank(const Reading& reading, SampleRows all, size_t index) const {
    if (!AreTitles(all, index, !columns_.empty())) return std::nullopt;
    const SampleRows rows = all.subspan(index);
    const size_t width = rows[0].cells.size();
    Candidate found{.reading = reading, .on_top = index == 0};
    if (reading.header) {
      const auto named = FindColumnsByName(named_, NamesInHeader(rows[0].cells, named_));
      found.matched = std::ssize(named) - std::ranges::count(named, std::optional<size_t>());
      if (!columns_.empty() && found.matched == 0) return std::nullopt;
    } else if (!columns_.empty()) {
      // Any delimiter that is absent gives one field, which therefore shows nothing.
      found.matched = columns_.size() > 1 && (options_.ignore_extra_columns
                                                  ? width >= columns_.size()
                                                  : HasOnlyBlanksAfter(rows[0], columns_.size()));
      found.fits_types = FitsTypes(rows[0]);
    }
    const int64_t alike = std::ranges::count_if(rows, [&](const SampleRow& row) {
      return HasOnlyBlanksAfter(row, width) || HasOnlyBlanksAfter(rows[0], row.cells.size()) ||
             ParseRowCount(row.cells[0]);
    });
    const bool is_wide = rows[0].filled > 1 ||
                         (width > 1 && index == 0 && (!reading.header || HasUnnamedIndex(rows)));
    // One stray delimiter in a list of single values does not make a table.
    if (is_wide && 2 * alike >= std::ssize(rows) && (index == 0 || alike > 1)) {
      found.percent = 100 * alike / std::ssize(rows);
      found.proven = reading.is_hive_text() ||
                     std::ranges::any_of(rows, [](const auto& row) { return row.quoted > 0; });
    }
    found.rows.assign(rows.begin(), rows.end());
    return found;
  }

  absl::StatusOr<std::optional<Candidate>> BestCandidate(bool header) const {
    std::vector<Candidate> found;
    for (const char delimiter : Delimiters(header)) {
      const bool hive = delimiter == kHiveDelimiter;
      Reading reading{{.parse = {.delimiter = delimiter, .quoting = options_.quoting && !hive},
                       .escapes = hive && options_.escapes == Escapes::kDetect ? Escapes::kNone
                                                                               : options_.escapes},
                      header};
      reading.bare_line_feeds = false;
      const std::vector<SampleRow> rows = SplitSample(sample_, reading);
      for (size_t i = 0; i < std::min(rows.size(), header ? kMaxTitleRows : 1); ++i) {
        std::optional<Candidate> candidate = Rank(reading, rows, i);
        if (!candidate) continue;
        found.push_back(*std::move(candidate));
        if (found.back().percent > 0 && columns_.empty()) break;
      }
    }
    if (found.empty()) return std::nullopt;
    std::ranges::stable_sort(found, std::greater(), &Candidate::rank);
    const Candidate& best = found[0];
    const Candidate* rival = nullptr;
    if (found.size() > 1 && best.percent > 0 && best.rank() == found[1].rank() &&
        best.reading.parse.delimiter != found[1].reading.parse.delimiter)
      rival = &found[1];
    // The lines that would be a title may also be the header and the first rows of one column.
    const auto list = std::ranges::find_if(found, [](const Candidate& one) {
      return std::ranges::all_of(one.rows, [](const auto& row) { return row.cells.size() == 1; });
    });
    if (columns_.empty() && !best.on_top && list != found.end() && !HasNames(best.rows) &&
        list->rows[0].cells[0].find_first_of({'#', best.reading.parse.delimiter}) ==
            std::string::npos) {
      const bool is_csv = list->reading.parse.delimiter == ',';
      if (is_csv && (best.percent < 100 || list->rows[1].begin != best.rows[0].begin)) return *list;
      if (is_csv || std::ranges::count(list->rows, best.rows[0].begin, &SampleRow::end) > 0)
        rival = &*list;
    }
    if (rival == nullptr) return best;
    const auto alternative = [&](const Candidate& one) {
      const char delimiter = one.reading.parse.delimiter;
      return Alternative{
          std::ranges::max_element(
              one.rows, {}, [&](const SampleRow& row) { return row.begin == best.rows[0].begin; })
              ->cells,
          delimiter == '\t' ? "--delimiter tab" : fmt::format("--delimiter '{}'", delimiter)};
    };
    return SeveralReadings(sample_.Place(best.rows[0].begin),
                           {alternative(best), alternative(*rival)});
  }

  void Describe(Candidate& chosen) const {
    Reading& reading = chosen.reading;
    const SampleRow& row = chosen.rows[0];
    const std::vector<std::string>& cells = reading.first_row = row.cells;
    reading.first_row_begin = row.begin;
    reading.newline = sample_.text[row.end - 1];
    reading.has_returns = sample_.text.substr(0, row.end).ends_with("\r\n");
    // MySQL does not escape a carriage return. The last line feed may be TextInput's.
    for (size_t at = sample_.text.find('\n');
         !reading.header && !reading.bare_line_feeds && at < sample_.text.size() - 1;
         at = sample_.text.find('\n', at + 1))
      reading.bare_line_feeds = at == 0 || sample_.text[at - 1] != '\r';
    reading.bare_line_feeds |= !reading.header && sample_.text.find('\r') == std::string_view::npos;
    reading.lone_cr_is_text = reading.newline == '\n';
    reading.padded = reading.header && cells.size() > 1 &&
                     std::all_of(cells.begin() + 1, cells.end(), [](const std::string& cell) {
                       return cell.starts_with(' ');
                     });
    const std::string special = std::string("\"\\\r\n") + reading.parse.delimiter;
    reading.has_quotes = reading.header && row.quoted > 0;
    reading.quotes_all =
        row.quoted == std::ssize(cells) && std::ranges::any_of(cells, [&](const std::string& cell) {
          return !IsBlankField(cell) && cell.find_first_of(special) == std::string::npos;
        });
    const std::string_view last = LastLine(TrimBlanks(sample_.text));
    reading.from_sqlcmd =
        sample_.at_end && last.starts_with('(') && ParseRowCount(last) && !reading.has_quotes;
    reading.parse.quoting &= !reading.from_sqlcmd;
    const bool raw = IsRaw() && (delimiter_ == 0 || delimiter_ == '\t');
    if (raw && !reading.header && columns_.size() == 1 && HasOnlyBlanksAfter(row, 1))
      reading.first_row.resize(1);
    if (reading.first_row.size() > 1) return;
    // There is no delimiter to tell TSV from CSV, and an empty line may be a row.
    reading.parse.ignore_empty_lines = false;
    if (delimiter_ == 0 && AsciiLower(fs::BaseName(sample_.name)).find(".tsv") != std::string::npos)
      reading.parse.delimiter = '\t';
    if (raw) reading.parse.delimiter = kNoDelimiter;
  }

  // Finds where the rows begin.
  absl::Status ReadHeader(Candidate& chosen) const {
    Reading& reading = chosen.reading;
    const SampleRows rows = chosen.rows;
    reading.has_names = HasNames(rows);
    reading.from_client = HasTablePrefixes(reading.first_row) && !reading.has_quotes;
    reading.rows_begin = rows[0].end;
    if (options_.header_rows > 0) {
      Reading lines = reading;
      lines.parse.ignore_empty_lines = false;
      if (lines.escapes == Escapes::kDetect) lines.escapes = Escapes::kNone;
      for (int32_t row = 1; row < options_.header_rows; ++row)
        reading.rows_begin += SplitCsv(sample_.text.substr(reading.rows_begin), lines, 1).bytes;
    } else if (columns_.empty()) {
      SKEP_RETURN_IF_ERROR(CheckIsHeader(chosen));
    }
    if (rows.size() == 1 || options_.keep_all_rows || options_.header_rows > 0)
      return absl::OkStatus();
    const std::string_view second =
        TrimBlanks(sample_.text.substr(rows[1].begin, rows[1].end - rows[1].begin));
    const bool is_underline = IsUnderline(second, reading.first_row, reading.parse.delimiter);
    reading.from_client |= is_underline;
    if (is_underline && (reading.from_sqlcmd || reading.has_names || options_.null_text == "NULL"))
      reading.rows_begin = rows[1].end;
    const std::vector<std::string_view> cells(rows[1].cells.begin(), rows[1].cells.end());
    if (reading.rows_begin > rows[0].end ||
        !(is_underline || IsRuleOfDashes(cells) || HasUnits(rows)))
      return absl::OkStatus();
    return NotData(sample_.Place(rows[1].begin),
                   cells,
                   "units or a rule below the header",
                   "give --header-rows 2");
  }

  // For a new table, whose columns it would name.
  absl::Status CheckIsHeader(const Candidate& chosen) const {
    const Reading& reading = chosen.reading;
    const std::vector<std::string>& names = reading.first_row;
    // A bank puts the account above its statement.
    const SampleRows rows = chosen.rows;
    for (size_t i = 1; i < std::min(rows.size(), kMaxTitleRows) && !options_.keep_all_rows; ++i) {
      const std::vector<std::string>& cells = rows[i].cells;
      if (rows[i].begin == rows[i - 1].end || rows[i].filled < 2 || cells == names ||
          std::ranges::any_of(cells, LooksLikeValue) || !HasNames(rows.subspan(i)))
        continue;
      const int64_t above =
          sample_.line - 1 +
          std::ranges::count(sample_.text.substr(0, rows[i].begin), reading.newline);
      return NotData(sample_.Place(rows[i].begin),
                     std::vector<std::string_view>(cells.begin(), cells.end()),
                     "the header",
                     fmt::format("give --skip-lines {}", above));
    }
    const auto is_dumped = [&](const SampleRow& row) {
      const auto repeat = std::ranges::mismatch(row.cells, names, std::not_equal_to());
      return HasMarker(row) ||
             (row.cells != names && repeat.in1 != row.cells.end() && repeat.in2 != names.end());
    };
    const auto is_value = [](const std::string& cell) {
      const std::string name = NormalizeColumnName(cell);
      return LooksLikeValue(cell) ||
             (!name.empty() && name.find_first_not_of("0123456789_") == std::string::npos);
    };
    const bool is_known = reading.has_names || reading.from_client || reading.is_plain();
    if (!reading.is_hive_text() && std::ranges::none_of(names, is_value) &&
        (reading.has_names || std::ranges::count(names, "NULL") == 0) &&
        (is_known || std::ranges::none_of(chosen.rows, is_dumped))) {
      if (!is_known)
        options_.warn(sample_.Place(reading.first_row_begin) +
                      ": is taken for the header; if it is a row, give --no-header");
      return absl::OkStatus();
    }
    return InputError(
        sample_.Place(reading.first_row_begin),
        fmt::format("{} can be the header or a row; give --header-rows 1 or --no-header",
                    QuotedFields(reading.first_row)));
  }

  const TextSample& sample_;
  const SourceOptions& options_ = sample_.options;
  const char delimiter_;
  const std::vector<Column>& named_;
  const std::vector<Column>& columns_;  // of a row without a header
};

}  // namespace

absl::StatusOr<std::optional<Reading>> ChooseLayout(const TextSample& sample,
                                                    char delimiter,
                                                    const std::vector<Column>& columns,
                                                    const std::vector<Column>& in_order) {
  return LayoutChooser(sample, delimiter, columns, in_order).Choose();
}

}  // namespace skep::ingest
