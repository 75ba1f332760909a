#include "client/ingest/csv_layout.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <arrow/csv/parser.h>

#include "client/ingest/column_names.h"
#include "storage/base/text.h"

namespace skep::ingest {
namespace {

constexpr size_t kMaxTitleRows = 20;
constexpr size_t kLayoutRows = 50;

struct SampleRow {
  std::vector<std::string> cells;
  size_t begin = 0;
  size_t end = 0;
  int64_t filled = 0;  // cells that are not blank
};

// The first complete rows that are not blank.
std::vector<SampleRow> SplitSample(std::string_view sample, const arrow::csv::ParseOptions& parse) {
  std::vector<SampleRow> rows;
  for (size_t at = 0; rows.size() < kLayoutRows;) {
    at = sample.find_first_not_of("\r\n", at);
    if (at == std::string_view::npos) break;
    arrow::csv::BlockParser parser(parse, -1, -1, 1);
    uint32_t size = 0;
    if (!parser.Parse(sample.substr(at, kMaxLayoutRowBytes), &size).ok()) break;
    if (parser.num_rows() == 0 || parser.num_cols() > kMaxCsvFields) break;
    SampleRow row{.begin = at, .end = at + size};
    const arrow::Status visited =
        parser.VisitLastRow([&](const uint8_t* data, uint32_t length, auto...) {
          row.cells.emplace_back(reinterpret_cast<const char*>(data), length);
          row.filled += TrimBlanks(row.cells.back()).empty() ? 0 : 1;
          return arrow::Status::OK();
        });
    at = row.end;
    if (visited.ok() && row.filled > 0) rows.push_back(std::move(row));
  }
  return rows;
}

// Higher is better: named columns, then the share of later rows with the same width, then width.
using HeaderScore = std::tuple<int64_t, bool, int64_t, size_t>;

std::optional<HeaderScore> ScoreHeader(const std::vector<SampleRow>& rows,
                                       size_t index,
                                       const std::vector<Column>& columns) {
  const SampleRow& header = rows[index];
  for (size_t i = 0; i < index; ++i) {
    const bool title = rows[i].filled == 1 || rows[i].cells.size() != header.cells.size();
    if (!title || (header.filled == 1 && columns.empty())) return std::nullopt;
    if (rows[i].filled >= header.filled && header.filled > 1) return std::nullopt;
    // A nearly full line directly above is more likely a header that lacks a name.
    const bool adjacent = rows[i].end == header.begin;
    if (columns.empty() && adjacent && 2 * rows[i].filled > header.filled) return std::nullopt;
  }
  const int64_t named = std::ranges::count_if(header.cells, [&](const std::string& cell) {
    return FindColumnByName(columns, cell).has_value();
  });
  if (!columns.empty() && named == 0) return std::nullopt;
  const int64_t alike = std::count_if(
      rows.begin() + static_cast<int64_t>(index), rows.end(), [&](const SampleRow& row) {
        return row.cells.size() == header.cells.size();
      });
  const int64_t percent = 100 * alike / static_cast<int64_t>(rows.size() - index);
  // One stray delimiter in a list of single values does not make a table.
  const bool tabular = header.filled > 1 && percent >= 50 && (index == 0 || alike > 1);
  return HeaderScore{named, tabular, tabular ? percent : 0, tabular ? header.cells.size() : 0};
}

}  // namespace

std::optional<CsvLayout> DetectCsvLayout(std::string_view sample,
                                         char delimiter,
                                         const std::vector<Column>& columns,
                                         const InputOptions& options) {
  const std::vector<Column> no_names;
  std::optional<CsvLayout> best;
  HeaderScore best_score;
  for (const char candidate : delimiter == 0 ? std::string(",;\t|") : std::string(1, delimiter)) {
    const arrow::csv::ParseOptions parse{
        .delimiter = candidate, .quoting = options.quoting, .newlines_in_values = true};
    const std::vector<SampleRow> rows = SplitSample(sample, parse);
    for (size_t i = 0; i < std::min(rows.size(), options.header ? kMaxTitleRows : 1); ++i) {
      const std::optional<HeaderScore> score =
          ScoreHeader(rows, i, options.header ? columns : no_names);
      if (!score) continue;
      if (!best || *score > best_score) {
        const std::vector<std::string>& cells = rows[i].cells;
        const bool padded = options.header && cells.size() > 1 &&
                            std::all_of(cells.begin() + 1, cells.end(), [](const auto& cell) {
                              return cell.starts_with(' ');
                            });
        best = {parse, cells, rows[i].begin, rows[i].end, padded};
        best_score = *score;
      }
      if (std::get<1>(*score) && columns.empty()) break;
    }
  }
  return best;
}

}  // namespace skep::ingest
