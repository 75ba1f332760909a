#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <vector>

#include "client/ingest/csv/csv_block.h"

namespace skep::ingest {

// From kTotalsIfLast on, they hold only if no row follows.
enum class RowVerdict {
  kData,
  kSkipped,
  kBlank,
  kHeader,
  kRule,
  kTotals,
  kSubtotals,
  kTotalsIfLast,
  kGrandTotals,
  kTotalsOnTop,
  kTotalsAmongRows
};

// Finds the rows that hold sums of other rows. Thread-compatible.
class Totals {
 public:
  explicit Totals(size_t fields) : tallies_(fields) {}

  // For a later part of the text, whose rows are only added up.
  void OnlyAddUp() { only_adds_up_ = true; }
  // Takes the sums of that part. Returns false, and changes nothing, if it may hold totals. Its
  // rows must then be judged here.
  bool Absorb(Totals part);

  // Is given each row in turn.
  RowVerdict Judge(Fields fields, bool may_be_last);
  bool has_nulls(size_t field) const { return tallies_[field].nulls > 0; }

 private:
  using Amount = std::array<double, 2>;  // with a decimal point and with a comma

  // Splits the numbers of a field, from the first on, into groups that begin or end with their sum.
  class Groups {
   public:
    // `gaps` stands for the row's blank fields. Returns whether the groups are too many for chance.
    bool Add(double value, uint64_t gaps, bool has_one_label);
    // Whether a group may end within further numbers, which have this sum and this largest size. A
    // group that is still open after a thousand rows has a subtotal of more than `ordinary`.
    bool MayEndWithin(double sum, double largest, double ordinary) const;
    void AddUp(double sum, int64_t terms);

   private:
    struct Group {
      double first = 0;
      double sum = 0;
      int64_t size = 0;
      int64_t changes_of_gaps = 0;
      bool first_stands_out = false;
      bool has_negatives = false;
    };

    // Two equal numbers may be a group or begin one, so the second candidate leaves them out.
    std::array<Group, 2> open_;
    uint64_t last_gaps_ = 0;
    int closed_ = 0;
    double odds_ = 1;  // against chance
  };

  // What a row has further left than a field.
  struct Marks {
    bool gap = false;
    bool label = false;  // of totals
  };

  struct Terms {
    Amount sum = {};
    int64_t count = 0;  // other than zero

    void Add(const Terms& more);
  };

  // A field in the rows so far.
  struct Tally {
    Amount above = {};  // the sum; this and the next two are without the last row
    Amount largest = {};
    Amount sum_of_sizes = {};
    std::optional<Amount> last;  // unless it is no number
    std::optional<Amount> top;   // in a first row that has a label
    int64_t terms = 0;           // other than zero, with the last row
    Terms after_gaps;
    Terms after_labels;
    int64_t nulls = 0;
    bool has_negatives = false;
    std::array<Groups, 2> groups = {};
    std::deque<Amount> recent = {};  // `above` as it was at each of the last numbers

    void Add(std::string_view field, Marks& marks);
    // Counts the last row among those above.
    void EndRow();
    Amount Sum() const;
    // Whether the rows above add up to `times` the last.
    bool IsSum(double times, double tolerance) const;
    // Whether the last is the sum of three or more rows just above it.
    bool IsSumOfRecent() const;
    // Whether the last is more than `times` any row above, but no more than their sum.
    bool StandsOut(double times) const;
    // Whether the last looks like the total of all rows, or of the second of two reports.
    bool MayEndReport(bool after_gap) const;
    // Whether the rows below add up to `top`, once for each level of subtotals.
    bool IsSumOnTop() const;
    // Whether those rows repeat the sum of the others, as those of ROLLUP do in any order.
    bool IsSumOfOthers(const Terms& rows) const;
  };

  bool EndsGroup(Fields fields);
  RowVerdict JudgeSums(Fields fields) const;

  std::vector<Tally> tallies_;
  int64_t rows_ = 0;
  bool only_adds_up_ = false;
};

}  // namespace skep::ingest
