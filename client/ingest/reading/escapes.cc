#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include <absl/strings/ascii.h>

#include "client/ingest/reading/nulls.h"
#include "client/ingest/reading/reading.h"
#include "storage/base/status_macros.h"

namespace skep::ingest {
namespace {

// What the sample is in one dialect.
struct Trial {
  Escapes escapes = Escapes::kNone;
  bool quoting = true;
  std::vector<CsvBlock> blocks = {};
  std::vector<Fields> rows = {};
  std::vector<size_t> starts = {};  // of the rows
  size_t bytes = 0;                 // up to the first row that it cannot read
  CsvStop stop = CsvStop::kNone;
  bool fits = false;  // that row, if there is one, is only incomplete so far
  int64_t ragged_rows = 0;

  auto rank() const { return std::tuple(fits, fits ? -ragged_rows : 0, fits ? 0 : bytes); }

  std::string Options() const {
    if (escapes == Escapes::kAll) return "--escapes all";
    if (escapes == Escapes::kQuoted) return "--escapes quoted";
    return quoting ? "--escapes none" : "--escapes none --no-quoting";
  }
};

Trial TryDialect(const TextSample& sample, Reading reading, Escapes escapes, bool quoting) {
  Trial trial{.escapes = escapes, .quoting = quoting};
  reading.escapes = escapes;
  reading.parse.quoting &= quoting || escapes == Escapes::kAll;
  trial.blocks = SplitBlocks(sample.text, reading);
  for (const CsvBlock& block : trial.blocks) {
    for (size_t row = 0; row < block.rows; ++row) {
      trial.rows.push_back(block.Row(row));
      trial.starts.push_back(trial.bytes + block.starts[row]);
      trial.ragged_rows += block.width() != reading.first_row.size();
    }
    trial.bytes += block.bytes;
    trial.stop = block.stop;
  }
  trial.fits =
      trial.stop == CsvStop::kNone &&
      (!sample.at_end || trial.blocks.back().bytes > 0 || trial.bytes == sample.text.size() ||
       sample.text.size() - trial.bytes > kMaxLayoutRowBytes);
  return trial;
}

// What the fields show, if they are read without escapes.
struct EscapesEvidence {
  bool escapes = false;       // \N for NULL, a path such as C:\\new, or a leading \"
  bool null_word = false;     // NULL is written as by the programs that do not quote
  bool empty_string = false;  // is written ""
  bool drive = false;         // a path such as C:\new
  bool quoting = false;       // quotes protect something, or enclose all values of their columns
};

EscapesEvidence EvidenceIn(const Trial& trial, const Reading& reading) {
  EscapesEvidence found{.escapes = reading.marks_nulls, .quoting = reading.has_quotes};
  const std::string special = {reading.parse.delimiter, '"', '\r', '\n'};
  std::vector<uint8_t> forms(reading.first_row.size());  // by column, a bit for each
  std::set<std::string_view> quoted;
  for (const CsvBlock& block : trial.blocks) {
    for (size_t i = 0; i < block.fields.size(); ++i) {
      const std::string_view field = block.fields[i];
      const size_t column = i % block.width();
      if (field.size() > 3 && absl::ascii_isupper(field[0])) {
        found.drive |= field.substr(1, 2) == ":\\" && field[3] != '\\';
        found.escapes |= field.substr(1, 3) == ":\\\\" || field.substr(1, 3) == "\\:\\";
      }
      found.escapes |= reading.has_tabs() && field.starts_with("\\\"");
      found.empty_string |= field.empty() && block.forms[i] == FieldForm::kQuoted;
      // Two stray quotes may enclose whole rows. If they do not, the other reading is ragged.
      if (reading.has_tabs() && forms.size() > 1 && field.find('\n') != std::string_view::npos)
        continue;
      if (block.forms[i] == FieldForm::kQuoted) {
        found.quoting = found.quoting || field == "NULL" ||
                        field.find_first_of(special) != std::string_view::npos;
        if (quoted.size() < 2) quoted.insert(field);
      } else if (field == kNullMarker) {
        const size_t row = i / block.width();
        found.escapes |= !reading.header || !IsRowOfNulls(block.Row(row), block.Forms(row));
        continue;
      } else if (field.empty() || field == "NULL") {
        found.null_word |= !field.empty();
        continue;
      }
      if (column < forms.size()) forms[column] |= block.forms[i] == FieldForm::kQuoted ? 1 : 2;
    }
  }
  found.quoting |= quoted.size() > 1 && std::ranges::count(forms, 3) == 0;
  return found;
}

// Leaves the dialects that fit best and that the evidence allows, the usual one first.
void Eliminate(std::vector<Trial>& trials,
               const EscapesEvidence& found,
               const Reading& reading,
               std::string_view text) {
  const auto drop = [&](bool applies, const auto& is_dropped) {
    if (applies && !std::ranges::all_of(trials, is_dropped)) std::erase_if(trials, is_dropped);
  };
  const auto best = std::ranges::max_element(trials, {}, &Trial::rank)->rank();
  drop(true, [&](const Trial& one) { return one.rank() < best; });
  const bool tabs = reading.has_tabs();
  const bool escaped = found.escapes && (tabs || !reading.header);
  drop(!tabs && !escaped, [](const Trial& one) { return one.escapes == Escapes::kAll; });
  drop(found.quoting && !escaped, [](const Trial& one) { return !one.quoting; });
  // mysql writes NULL as a word, and a value of two quotes as it is.
  drop(found.empty_string && !reading.spells_nulls && !(tabs && found.null_word),
       [](const Trial& one) { return !one.quoting && one.escapes == Escapes::kNone; });
  drop(reading.header && trials[0].escapes == Escapes::kNone,
       [](const Trial& one) { return one.escapes == Escapes::kQuoted; });
  drop(escaped && !found.drive && (tabs || text.find("\\\\") != std::string_view::npos),
       [&](const Trial& one) {
         return one.escapes != Escapes::kAll && !(tabs && one.quoting && found.quoting);
       });
}

// Where quotes are text, "" is the empty string only until the rows have shown how NULL is written.
Trial WithNullsKnown(const TextSample& sample,
                     const std::vector<bool>& typed,
                     Reading reading,
                     const Trial& trial) {
  NullRule nulls(reading, sample.options);
  for (const CsvBlock& block : trial.blocks) {
    for (size_t i = 0; i < block.fields.size(); ++i) {
      if (const size_t column = i % block.width(); column < typed.size())
        nulls.Observe(block.fields[i], block.forms[i], typed[column]);
    }
  }
  reading.marks_nulls |= nulls.marks_nulls();
  reading.spells_nulls |= nulls.spells_nulls();
  return TryDialect(sample, reading, trial.escapes, trial.quoting);
}

absl::Status CheckAgreement(const TextSample& sample, const std::vector<Trial>& trials) {
  const auto mismatch = [](const Trial& a, const Trial& b) -> std::optional<size_t> {
    const auto [left, right] = std::ranges::mismatch(a.rows, b.rows, std::ranges::equal);
    if (left == a.rows.end() || right == b.rows.end()) return std::nullopt;
    return left - a.rows.begin();
  };
  std::vector<const Trial*> distinct;
  size_t row = SIZE_MAX;
  for (const Trial& trial : trials) {
    if (!std::ranges::all_of(
            distinct, [&](const Trial* other) { return mismatch(*other, trial).has_value(); }))
      continue;
    distinct.push_back(&trial);
    row = std::min(row, mismatch(trials[0], trial).value_or(row));
  }
  if (distinct.size() == 1) return absl::OkStatus();
  std::vector<Alternative> readings;
  for (const Trial* trial : distinct) {
    const Fields fields = trial->rows[std::min(row, trial->rows.size() - 1)];
    readings.push_back({{fields.begin(), fields.end()}, trial->Options()});
  }
  return SeveralReadings(sample.Place(trials[0].starts[row]), readings);
}

}  // namespace

absl::StatusOr<bool> ChooseEscapes(const TextSample& sample,
                                   const std::vector<bool>& typed,
                                   Reading& reading) {
  const std::string_view text = sample.text;
  if (reading.escapes != Escapes::kDetect ||
      (text.find('\\') == std::string_view::npos &&
       (reading.has_quotes || text.find('"') == std::string_view::npos)))
    return false;
  const bool quoting = reading.parse.quoting, tabs = reading.has_tabs();
  const Trial common = TryDialect(sample, reading, Escapes::kDetect, quoting);
  if (common.stop != CsvStop::kUndecided) return false;
  std::vector<Trial> trials;
  trials.push_back(TryDialect(sample, reading, Escapes::kNone, quoting));
  if (quoting) trials.push_back(TryDialect(sample, reading, Escapes::kQuoted, true));
  // Between tabs, kAll takes quotes for text.
  if (!tabs || !reading.has_quotes)
    trials.push_back(TryDialect(sample, reading, Escapes::kAll, quoting && !tabs));
  EscapesEvidence found = EvidenceIn(
      *std::ranges::max_element(trials,
                                {},
                                [](const Trial& one) {
                                  return one.escapes == Escapes::kNone ? one.bytes + 1 : one.bytes;
                                }),
      reading);
  if (quoting && !reading.has_quotes &&
      (tabs || reading.from_client || found.null_word || sample.options.null_text == "NULL")) {
    Trial as_written = TryDialect(sample, reading, Escapes::kNone, false);
    // If quotes did not fit, the evidence is from unescaped fields, where C:\\new looks like a
    // drive.
    if (!trials[0].fits) found.drive = EvidenceIn(as_written, reading).drive;
    trials.insert(trials.end() - 1, std::move(as_written));
  }
  Eliminate(trials, found, reading, text);
  if (tabs && trials.size() > 1 && trials.back().escapes == Escapes::kAll)
    trials.back() = WithNullsKnown(sample, typed, reading, trials.back());
  const Trial& chosen = trials[0];
  if (chosen.fits && chosen.bytes <= common.bytes) return false;
  if (chosen.fits) SKEP_RETURN_IF_ERROR(CheckAgreement(sample, trials));
  // Rows without a backslash decide only about quotes.
  const std::string_view rows =
      text.substr(common.bytes, chosen.bytes - std::min(chosen.bytes, common.bytes));
  int64_t backslashes = std::ranges::count(rows, '\\');
  for (size_t row = 0; row < chosen.rows.size(); ++row) {
    if (chosen.starts[row] >= common.bytes)
      backslashes -= std::ranges::count(chosen.rows[row], kNullMarker);
  }
  if (!chosen.fits || backslashes > 0 || reading.has_quotes || !quoting)
    reading.escapes = chosen.escapes;
  reading.has_quotes |= chosen.quoting && rows.find('"') != std::string_view::npos;
  reading.parse.quoting &= chosen.quoting || reading.escapes == Escapes::kAll;
  return true;
}

}  // namespace skep::ingest
