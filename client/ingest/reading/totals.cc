#include "client/ingest/reading/totals.h"

#include <algorithm>
#include <bitset>
#include <cmath>
#include <utility>

#include "client/ingest/column_names.h"
#include "client/ingest/reading/nulls.h"
#include "storage/base/text.h"

namespace skep::ingest {
namespace {

constexpr size_t kRecentRows = 500;
constexpr double kRounding = 1e-3;          // how far the sum of rounded terms may be off
constexpr double kLabelledRounding = 0.05;  // the same after a word such as Total
constexpr double kExact = 1e-12;
constexpr double kOutstanding = 20;  // times a field's other numbers
constexpr double kLongOdds = 1e5;
constexpr double kOddsOfGap = 100;
constexpr double kLeastOddsOfRollup = 100;

// A number or an amount of money, read with a decimal point and with a comma.
std::optional<std::array<double, 2>> AmountOf(std::string_view text) {
  static constexpr double kTenths[] = {1,     1e-1,  1e-2,  1e-3,  1e-4,  1e-5,  1e-6,
                                       1e-7,  1e-8,  1e-9,  1e-10, 1e-11, 1e-12, 1e-13,
                                       1e-14, 1e-15, 1e-16, 1e-17, 1e-18, 1e-19};
  // Accountants write (15.50) or 15.50-.
  const bool negative = !text.empty() && (text[0] == '-' || text[0] == '(' || text.back() == '-');
  if (negative) text = text.substr(text.back() == '-' ? 0 : 1, text.size() - 1);
  uint64_t digits = 0;
  int count = 0, point = -1, comma = -1;
  for (const char c : text.substr(0, 30)) {
    if (c >= '0' && c <= '9') {
      digits = digits * 10 + (c - '0');
      ++count;
    } else if (c == '.' || c == ',') {
      (c == '.' ? point : comma) = count;
    } else if (c > ' ' && c != '\'' && c != '$' && c != '%' && c != ')') {
      return std::nullopt;
    }
  }
  if (count == 0 || count >= std::ssize(kTenths)) return std::nullopt;
  const double whole = negative ? -static_cast<double>(digits) : static_cast<double>(digits);
  return std::array{whole * kTenths[point < 0 ? 0 : count - point],
                    whole * kTenths[comma < 0 ? 0 : count - comma]};
}

constexpr std::string_view kWords[] = {
    "total",  "totals",        "subtotal", "sum",         "all",      "average",
    "summe",  "zwischensumme", "gesamt",   "gesamtsumme", "ergebnis", "gesamtergebnis",
    "totaal", "totale",        "totalt",   "totaux",      "somme",    "suma",
    "summa",  "soma",          "razem",    "celkem",      "Итого",    "Всего",
    "合计",   "合計",          "总计",     "総計",        "小计",     "小計"};

bool IsLabelOfTotals(std::string_view field) {
  const std::string name = NormalizeColumnName(field);
  return std::ranges::any_of(SplitText(name, '_'),
                             [](auto word) { return std::ranges::count(kWords, word) > 0; });
}

// For every field of a load, so it looks closer only if the text begins or ends like a label.
bool HasLabelAtAnEnd(std::string_view field) {
  constexpr size_t kBytes = 3, kHashes = 1 << 15;
  const auto hash = [](std::string_view text, size_t at) {
    return static_cast<size_t>((text[at] & 31) << 10 | (text[at + 1] & 31) << 5 |
                               (text[at + 2] & 31));
  };
  static const auto ends = [&] {
    std::array<std::bitset<kHashes>, 2> all;
    for (const std::string_view word : kWords) {
      all[0].set(hash(word, 0));
      all[1].set(hash(word, word.size() - kBytes));
    }
    return all;
  }();
  return field.size() >= kBytes &&
         (ends[0][hash(field, 0)] || ends[1][hash(field, field.size() - kBytes)]) &&
         IsLabelOfTotals(field);
}

bool IsGap(std::string_view field) { return field.size() <= 4 && IsWordForNull(field); }

// The odds against meeting this sum by chance: 125 for 12.50 and for 12,500.
double OddsOf(double sum) {
  int64_t digits = std::llround(std::min(std::abs(sum) * 100, 1e15));
  while (digits > 0 && digits % 10 == 0) digits /= 10;
  return static_cast<double>(std::max<int64_t>(digits, 1));
}

}  // namespace

// A subtotal has other gaps than its rows, unless one field holds the labels of all levels, as in a
// pivot table. The lines of a journal, which add up too, have neither.
bool Totals::Groups::Add(double value, uint64_t gaps, bool has_one_label) {
  if (value == 0) return false;
  const bool gaps_changed = gaps != std::exchange(last_gaps_, gaps);
  for (Group& group : open_) {
    if (++group.size == 1) group.first = value;
    if (group.size == 2) group.first_stands_out = gaps_changed;
    group.sum += value;
    group.changes_of_gaps += gaps_changed;
    group.has_negatives |= value < 0;
    const auto is_half = [&](double sum) {
      return group.size > 2 && std::abs(2 * sum - group.sum) < std::abs(sum) * kExact;
    };
    if (!is_half(value) && !is_half(group.first)) continue;
    const bool stands_out = is_half(value) ? gaps_changed : group.first_stands_out;
    double odds = OddsOf(group.sum / 2) * (stands_out ? kOddsOfGap : has_one_label ? 1 : 0);
    if (group.has_negatives) {
      // With both signs, a sum comes back to each value again and again, and soon to a small one.
      const auto tries = static_cast<double>(stands_out ? group.changes_of_gaps : group.size);
      odds = OddsOf(group.sum / 2) < 10 ? 0 : odds / (tries * tries);
    }
    odds_ *= odds;
    open_ = {};
    return ++closed_ > 1 && odds_ >= kLongOdds;
  }
  if (open_[1].size == 2 && open_[1].first == value) open_[1] = {};
  return false;
}

bool Totals::Groups::MayEndWithin(double sum, double largest, double ordinary) const {
  return std::ranges::any_of(open_, [&](const Group& group) {
    const bool at_subtotal = largest > ordinary && 2 * largest >= std::abs(group.sum);
    const double missing = 2 * group.first - group.sum;  // if it has begun with its subtotal
    return at_subtotal ||
           (std::abs(group.first) > ordinary && missing / sum > 0 && missing / sum < 1 + kRounding);
  });
}

void Totals::Groups::AddUp(double sum, int64_t terms) {
  for (Group& group : open_) {
    group.sum += sum;
    group.size += terms;
  }
}

Totals::Amount Totals::Tally::Sum() const {
  return last ? Amount{above[0] + (*last)[0], above[1] + (*last)[1]} : above;
}

void Totals::Terms::Add(const Terms& more) {
  sum = {sum[0] + more.sum[0], sum[1] + more.sum[1]};
  count += more.count;
}

void Totals::Tally::EndRow() {
  for (size_t mark = 0; mark < 2 && last; ++mark) {
    const double size = std::abs((*last)[mark]);
    largest[mark] = std::max(largest[mark], size);
    sum_of_sizes[mark] += size;
  }
  above = Sum();
  last.reset();
}

void Totals::Tally::Add(std::string_view field, Marks& marks) {
  EndRow();
  last = AmountOf(field);
  if (!last) {
    const bool is_gap = IsGap(field);
    nulls += is_gap;
    marks = {marks.gap || is_gap, marks.label || HasLabelAtAnEnd(field)};
  } else if ((*last)[0] != 0) {
    ++terms;
    has_negatives |= (*last)[0] < 0;
    if (marks.gap) after_gaps.Add({*last, 1});
    if (marks.label) after_labels.Add({*last, 1});
  }
}

bool Totals::Tally::IsSum(double times, double tolerance) const {
  const auto matches = [&](size_t mark) {
    return std::abs(times * (*last)[mark] - above[mark]) < std::abs(above[mark]) * tolerance;
  };
  return last && (matches(0) || matches(1));
}

bool Totals::Tally::IsSumOfRecent() const {
  for (size_t i = 0; i + 3 < recent.size(); ++i) {
    for (const size_t mark : {0, 1}) {
      if (std::abs(above[mark] - recent[i][mark] - (*last)[mark]) < std::abs(above[mark]) * kExact)
        return true;
    }
  }
  return false;
}

bool Totals::Tally::StandsOut(double times) const {
  const auto stands_out = [&](size_t mark) { return (*last)[mark] > times * largest[mark]; };
  const auto is_within = [&](size_t mark) {
    return (*last)[mark] <= above[mark] * (1 + kRounding);
  };
  return last && stands_out(0) && stands_out(1) && (is_within(0) || is_within(1));
}

bool Totals::Tally::MayEndReport(bool after_gap) const {
  if (!after_gap) return StandsOut(kOutstanding) && (*last)[0] > above[0] / 10;
  if (IsSum(1, kRounding) && terms > 2 && (terms > 3 || std::abs((*last)[1]) >= 10)) return true;
  return StandsOut(kOutstanding) || (terms > 5 && StandsOut(1) && IsSumOfRecent());
}

bool Totals::Tally::IsSumOnTop() const {
  const Tally all{.above = Sum(), .last = top};
  return terms > 2 &&
         (all.IsSum(2, kRounding) || (terms > 5 && (all.IsSum(3, kExact) || all.IsSum(4, kExact))));
}

bool Totals::Tally::IsSumOfOthers(const Terms& rows) const {
  for (const size_t mark : {0, 1}) {
    const double others = Sum()[mark] - rows.sum[mark];
    const double levels = std::round(rows.sum[mark] / others);
    // Each level has clearly fewer rows than the data, and small numbers add up by chance.
    if (OddsOf(others) >= kLeastOddsOfRollup && levels >= 1 && levels <= 3 &&
        1.5 * static_cast<double>(rows.count) <= levels * static_cast<double>(terms - rows.count) &&
        std::abs(rows.sum[mark] / others - levels) < kExact)
      return true;
  }
  return false;
}

bool Totals::Absorb(Totals part) {
  const double share = std::min(kOutstanding / static_cast<double>(part.rows_), 0.25);
  for (size_t i = 0; i < tallies_.size(); ++i) {
    Tally& later = part.tallies_[i];
    later.EndRow();
    for (size_t mark = 0; mark < 2 && later.terms > 0; ++mark) {
      const double ordinary = share * later.sum_of_sizes[mark];
      if (tallies_[i].groups[mark].MayEndWithin(later.above[mark], later.largest[mark], ordinary))
        return false;
    }
  }
  for (size_t i = 0; i < tallies_.size(); ++i) {
    Tally& tally = tallies_[i];
    const Tally& later = part.tallies_[i];
    for (const size_t mark : {0, 1}) {
      tally.above[mark] += later.above[mark];
      tally.largest[mark] = std::max(tally.largest[mark], later.largest[mark]);
      tally.groups[mark].AddUp(later.above[mark], later.terms);
    }
    tally.terms += later.terms;
    tally.after_gaps.Add(later.after_gaps);
    tally.after_labels.Add(later.after_labels);
    tally.nulls += later.nulls;
    tally.has_negatives |= later.has_negatives;
  }
  return true;
}

bool Totals::EndsGroup(Fields fields) {
  uint64_t gaps = 0;
  for (const std::string_view field : fields) gaps = gaps * 3 + IsGap(field);
  const auto is_number = [](const Tally& tally) { return tally.last.has_value(); };
  const bool has_one_label =
      !is_number(tallies_[0]) && std::all_of(tallies_.begin() + 1, tallies_.end(), is_number);
  return std::ranges::any_of(tallies_, [&](Tally& tally) {
    return tally.last && (tally.groups[0].Add((*tally.last)[0], gaps, has_one_label) ||
                          tally.groups[1].Add((*tally.last)[1], gaps, has_one_label));
  });
}

// Totals are sums to the right of a label. A last row is also taken for them if it has sums to the
// right of unusual gaps, both a label and such a gap, or sums that are too long for chance.
RowVerdict Totals::JudgeSums(Fields fields) const {
  std::string_view label;  // these three describe the fields to the left
  bool gap = false;
  int64_t nulls = 0;
  int64_t labelled_numbers = 0, labelled_sums = 0, exact_terms = 0, most_terms = 0;
  bool doubt = false;
  double odds = 1;  // against chance, of the exact sums of the rows above
  for (size_t i = 0; i < fields.size(); ++i) {
    const Tally& tally = tallies_[i];
    most_terms = std::max(most_terms, tally.terms);
    if (!tally.last) {
      if (fields[i].starts_with(label.empty() ? "=SUM" : "=") && tally.terms > 1)
        return RowVerdict::kTotals;
      const bool is_null = IsWordForNull(fields[i]);
      nulls += is_null;
      gap |= is_null && tally.nulls == 1;
      if (label.empty() && IsLabelOfTotals(fields[i])) label = fields[i];
      continue;
    }
    if (!label.empty()) {
      if (tally.IsSum(1, kLabelledRounding) && tally.terms > 2) return RowVerdict::kTotals;
      ++labelled_numbers;
      labelled_sums += tally.IsSum(1, kRounding);
    }
    doubt |= tally.MayEndReport(gap);
    // In a series that doubles, each number is the sum of those above.
    if (tally.terms > 3 && tally.IsSum(1, kExact) && tally.StandsOut(gap ? 1 : 2))
      odds *= OddsOf(tally.Sum()[0] / 2) * (gap ? kOddsOfGap : 1);
    // Each level of subtotals counts the rows once more.
    for (const int64_t levels : {2, 3})
      if ((!label.empty() || nulls >= levels) && tally.terms > 2 * levels &&
          tally.IsSum(static_cast<double>(levels), kRounding))
        return RowVerdict::kGrandTotals;
    if (tally.IsSumOnTop()) return RowVerdict::kTotalsOnTop;
    if (tally.terms > 3 && !tally.has_negatives && tally.IsSum(1, kExact))
      exact_terms += tally.terms - 1;
  }
  if (odds >= kLongOdds) return RowVerdict::kTotals;
  // The totals of a single row. A label such as "East Total" names its group.
  if (labelled_sums > 0 && labelled_sums == labelled_numbers)
    return label.find(' ') == std::string_view::npos ? RowVerdict::kTotalsIfLast
                                                     : RowVerdict::kTotals;
  doubt |= (!label.empty() && gap && most_terms > 2) || exact_terms >= 6;
  if (doubt) return RowVerdict::kTotalsIfLast;
  const auto has_totals = [](const Tally& tally) {
    return tally.IsSumOfOthers(tally.after_gaps) || tally.IsSumOfOthers(tally.after_labels);
  };
  return std::ranges::any_of(tallies_, has_totals) ? RowVerdict::kTotalsAmongRows
                                                   : RowVerdict::kData;
}

RowVerdict Totals::Judge(Fields fields, bool may_be_last) {
  ++rows_;
  fields = fields.first(std::min(fields.size(), tallies_.size()));
  Marks marks;
  for (size_t i = 0; i < fields.size(); ++i) tallies_[i].Add(fields[i], marks);
  if (only_adds_up_) return RowVerdict::kData;
  for (Tally& tally : tallies_) {
    if (tally.last) tally.recent.push_back(tally.above);
    if (tally.recent.size() > kRecentRows) tally.recent.pop_front();
  }
  const bool has_sum =
      std::any_of(tallies_.begin(), tallies_.begin() + std::ssize(fields), [](const Tally& tally) {
        return tally.IsSum(1, kLabelledRounding);
      });
  if (rows_ == 1) {
    const size_t label = std::ranges::find_if(fields, IsLabelOfTotals) - fields.begin();
    for (size_t i = label; i < fields.size(); ++i) tallies_[i].top = tallies_[i].last;
  }
  if (EndsGroup(fields)) return RowVerdict::kSubtotals;
  const RowVerdict verdict = has_sum || may_be_last ? JudgeSums(fields) : RowVerdict::kData;
  return verdict == RowVerdict::kTotals || may_be_last ? verdict : RowVerdict::kData;
}

}  // namespace skep::ingest
