#include "client/ingest/reading/totals.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "client/ingest/column_names.h"
#include "client/ingest/reading/nulls.h"
#include "storage/base/text.h"

namespace skep::ingest {
namespace {

constexpr double kRounding = 1e-3;          // how far the sum of rounded terms may be off
constexpr double kLabelledRounding = 0.05;  // the same after a word such as Total
constexpr double kExact = 1e-12;
constexpr double kOutstanding = 20;  // times the mean size of a field's numbers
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

bool IsLabelOfTotals(std::string_view field) {
  static constexpr std::string_view kWords[] = {
      "total",  "totals",        "subtotal", "sum",         "all",      "average",
      "summe",  "zwischensumme", "gesamt",   "gesamtsumme", "ergebnis", "gesamtergebnis",
      "totaal", "totale",        "totalt",   "totaux",      "somme",    "suma",
      "summa",  "soma",          "razem",    "celkem",      "Итого",    "Всего",
      "合计",   "合計",          "总计",     "総計",        "小计",     "小計"};
  const std::string name = NormalizeColumnName(field);
  return std::ranges::any_of(SplitText(name, '_'),
                             [](auto word) { return std::ranges::count(kWords, word) > 0; });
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
    const auto is_half = [&](double sum) {
      return group.size > 2 && std::abs(2 * sum - group.sum) < std::abs(sum) * kExact;
    };
    if (!is_half(value) && !is_half(group.first)) continue;
    const bool stands_out = is_half(value) ? gaps_changed : group.first_stands_out;
    odds_ *= OddsOf(group.sum / 2) * (stands_out ? kOddsOfGap : has_one_label ? 1 : 0);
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

bool Totals::Tally::Add(std::string_view field, bool after_gap) {
  above = Sum();
  last = AmountOf(field);
  if (!last) {
    const bool is_gap = IsGap(field);
    nulls += is_gap;
    return is_gap;
  }
  terms += (*last)[0] != 0;
  has_negatives |= (*last)[0] < 0;
  if (after_gap && (*last)[0] != 0) {
    in_gaps = {in_gaps[0] + (*last)[0], in_gaps[1] + (*last)[1]};
    ++terms_in_gaps;
  }
  return false;
}

bool Totals::Tally::IsSum(double times, double tolerance) const {
  const auto matches = [&](size_t mark) {
    return std::abs(times * (*last)[mark] - above[mark]) < std::abs(above[mark]) * tolerance;
  };
  return last && (matches(0) || matches(1));
}

bool Totals::Tally::IsSumOnTop() const {
  const Tally all{.above = Sum(), .last = top};
  return terms > 2 && all.IsSum(2, kRounding);
}

bool Totals::Tally::IsSumInGaps() const {
  for (const size_t mark : {0, 1}) {
    const double others = Sum()[mark] - in_gaps[mark];
    const double levels = std::round(in_gaps[mark] / others);
    // Each level has clearly fewer rows than the data, and small numbers add up by chance.
    if (OddsOf(others) >= kLeastOddsOfRollup && levels >= 1 && levels <= 3 &&
        1.5 * static_cast<double>(terms_in_gaps) <=
            levels * static_cast<double>(terms - terms_in_gaps) &&
        std::abs(in_gaps[mark] / others - levels) < kExact)
      return true;
  }
  return false;
}

bool Totals::Absorb(const Totals& part) {
  for (size_t i = 0; i < tallies_.size(); ++i) {
    const Tally& later = part.tallies_[i];
    for (size_t mark = 0; mark < 2 && later.terms > 0; ++mark) {
      const double ordinary =
          later.sum_of_sizes[mark] * std::min(kOutstanding / static_cast<double>(part.rows_), 0.25);
      if (tallies_[i].groups[mark].MayEndWithin(later.Sum()[mark], later.largest[mark], ordinary))
        return false;
    }
  }
  for (size_t i = 0; i < tallies_.size(); ++i) {
    Tally& tally = tallies_[i];
    const Tally& later = part.tallies_[i];
    for (const size_t mark : {0, 1}) {
      tally.above[mark] += later.Sum()[mark];
      tally.in_gaps[mark] += later.in_gaps[mark];
      tally.groups[mark].AddUp(later.Sum()[mark], later.terms);
    }
    tally.terms += later.terms;
    tally.terms_in_gaps += later.terms_in_gaps;
    tally.nulls += later.nulls;
    tally.has_negatives |= later.has_negatives;
  }
  return true;
}

void Totals::AddUp(Fields fields) {
  bool after_gap = false;
  for (size_t i = 0; i < fields.size(); ++i) {
    Tally& tally = tallies_[i];
    after_gap |= tally.Add(fields[i], after_gap);
    for (size_t mark = 0; mark < 2 && tally.last; ++mark) {
      const double size = std::abs((*tally.last)[mark]);
      tally.largest[mark] = std::max(tally.largest[mark], size);
      tally.sum_of_sizes[mark] += size;
    }
  }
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
    const bool is_sum = tally.IsSum(1, kRounding);
    if (!label.empty()) {
      if (tally.IsSum(1, kLabelledRounding) && tally.terms > 2) return RowVerdict::kTotals;
      ++labelled_numbers;
      labelled_sums += is_sum;
    }
    doubt |=
        is_sum && gap && tally.terms > 2 && (tally.terms > 3 || std::abs((*tally.last)[1]) >= 10);
    // Each level of subtotals counts the rows once more.
    for (const int64_t levels : {2, 3})
      if ((!label.empty() || nulls >= levels) && tally.terms > 2 * levels &&
          tally.IsSum(static_cast<double>(levels), kRounding))
        return RowVerdict::kGrandTotals;
    if (tally.IsSumOnTop()) return RowVerdict::kTotalsOnTop;
    if (tally.terms > 3 && !tally.has_negatives && tally.IsSum(1, kExact))
      exact_terms += tally.terms - 1;
  }
  // The totals of a single row. A label such as "East Total" names its group.
  if (labelled_sums > 0 && labelled_sums == labelled_numbers)
    return label.find(' ') == std::string_view::npos ? RowVerdict::kTotalsIfLast
                                                     : RowVerdict::kTotals;
  doubt |= (!label.empty() && gap && most_terms > 2) || exact_terms >= 6;
  if (doubt) return RowVerdict::kTotalsIfLast;
  return std::ranges::any_of(tallies_, &Tally::IsSumInGaps) ? RowVerdict::kTotalsInGaps
                                                            : RowVerdict::kData;
}

RowVerdict Totals::Judge(Fields fields, bool may_be_last) {
  ++rows_;
  fields = fields.first(std::min(fields.size(), tallies_.size()));
  AddUp(fields);
  if (only_adds_up_) return RowVerdict::kData;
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
