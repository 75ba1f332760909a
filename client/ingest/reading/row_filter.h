#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/ingest/reading/reading.h"
#include "client/ingest/reading/totals.h"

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
  // `has_key`: some field is filled in all rows of the sample that are not blank.
  RowFilter(const Reading& reading,
            const SourceOptions& options,
            std::vector<std::string> names,
            bool has_key);
  // For a later part of the text, whose rows are then counted by Absorb.
  RowFilter Fork(const Reading& reading) const;
  bool Absorb(const RowFilter& fork) { return totals_.Absorb(fork.totals_); }

  // `text` without the lines at its end that are no rows or, unless `at_end`, may prove to be none.
  std::string_view WithoutFooter(std::string_view text, bool at_end) const;
  // Is given each row in turn.
  RowVerdict Judge(Fields fields, const FieldForm* forms, bool may_be_last);
  // The error for a verdict after kSkipped.
  static absl::Status Refuse(RowVerdict verdict, const std::string& place, Fields fields);

 private:
  using Verdict = RowVerdict;

  size_t width() const { return reading_.first_row.size(); }
  bool KeepsBlankRows() const;

  const Reading& reading_;
  const SourceOptions& options_;
  std::vector<std::string> names_;
  bool has_key_;
  Totals totals_;
};

}  // namespace skep::ingest
