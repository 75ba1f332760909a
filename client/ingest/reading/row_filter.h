#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/ingest/reading/reading.h"

namespace skep::ingest {

bool IsRuleOfDashes(Fields fields);
// The error for a row that looks like `what`.
absl::Status NotData(const std::string& place,
                     Fields fields,
                     std::string_view what,
                     std::string_view remedy);

// Finds the rows that are no data: a footer, blank rows, a repeated header, rules and totals. The
// arguments must outlive it. Thread-compatible.
class RowFilter {
 public:
  // From kTotalsIfLast on, they hold only if no row follows.
  enum class Verdict {
    kData,
    kSkipped,
    kBlank,
    kHeader,
    kRule,
    kTotals,
    kTotalsIfLast,
    kGrandTotals,
    kTotalsOnTop
  };

  // `has_key`: some field is filled in all rows of the sample that are not blank.
  RowFilter(const Reading& reading,
            const SourceOptions& options,
            std::vector<std::string> names,
            bool has_key);
  // For a later part of the text, whose rows are then counted by Absorb. Adding up all of them
  // would slow a load by a third, so it takes a sample, and the sums become estimates.
  RowFilter Fork(const Reading& reading) const;
  void Absorb(const RowFilter& fork);

  // `text` without the lines at its end that are no rows or, unless `at_end`, may prove to be none.
  std::string_view WithoutFooter(std::string_view text, bool at_end) const;
  // Is given each row in turn.
  Verdict Judge(Fields fields, const FieldForm* forms, bool may_be_last);
  // The error for a verdict after kSkipped.
  static absl::Status Refuse(Verdict verdict, const std::string& place, Fields fields);

 private:
  // A field in the rows so far.
  struct Tally {
    using Amount = std::array<double, 2>;  // with a decimal point and with a comma

    Amount above = {};           // the sum, without the last row
    std::optional<Amount> last;  // unless it is no number
    std::optional<Amount> top;   // in a first row that has a label
    int64_t terms = 0;           // other than zero, with the last row
    int64_t nulls = 0;
    bool has_negatives = false;
    bool is_estimate = false;

    void Add(std::string_view field);
    // Whether the rows above add up to `times` the last.
    bool IsSum(double times, double tolerance) const;
  };

  bool KeepsBlankRows() const;
  Verdict JudgeSums(Fields fields) const;

  const Reading& reading_;
  const SourceOptions& options_;
  std::vector<std::string> names_;
  bool has_key_;
  int64_t rows_ = 0;
  bool is_fork_ = false;
  std::vector<Tally> tallies_;
};

}  // namespace skep::ingest
