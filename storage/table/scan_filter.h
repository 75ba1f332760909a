#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <absl/status/status.h>

#include "storage/format/key_set.h"
#include "storage/format/predicate.h"

namespace skep::table {

// Applies the conditions of a scan one after another, the most selective first, so that the columns
// of the others are needed for few rows. Thread-compatible.
class ScanFilter {
 public:
  // Unless it is `required`, a condition is applied only while it removes enough rows to pay.
  // Errors: those of BoundPredicate::Bind.
  absl::Status AddPredicate(const format::Predicate& predicate,
                            const std::vector<Column>& columns,
                            bool required);
  void AddKeys(format::KeyFilter keys);

  bool empty() const { return tests_.empty(); }
  // `columns` must have all those of the conditions.
  absl::Status Apply(format::ColumnSource columns, format::RowSelection* rows);

 private:
  struct Test {
    std::optional<format::BoundPredicate> predicate;
    format::KeyFilter keys;  // if there is no predicate
    bool required = false;
    double passing = 0;  // the share of its recent rows
    int batches_to_skip = 0;

    absl::Status Apply(format::ColumnSource columns, format::RowSelection* rows) const;
  };

  std::vector<Test> tests_;
};

}  // namespace skep::table
