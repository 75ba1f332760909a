#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "client/ingest/source_options.h"
#include "storage/model/hive_type.h"
#include "storage/model/values/temporal.h"

namespace skep::ingest {

struct Convention {
  DecimalMark mark = DecimalMark::kDetect;
  DateOrder order = DateOrder::kDetect;

  friend bool operator==(const Convention&, const Convention&) = default;
};

// The errors for a value: kValueOutOfRange, with a message that does not name the place.
absl::Status BadValue(std::string_view text, const std::string& problem);
absl::Status NotOfType(std::string_view text, const HiveType& type, const std::string& hint = "");

// The decimal mark and the date order of each column. A column's own values decide, and then hold
// its later ones. The other columns count only if it has no such value. Thread-compatible.
class Conventions {
 public:
  explicit Conventions(const SourceOptions& options)
      : given_{options.decimal_mark, options.date_order}, columns_{given_} {}

  // Sets the number of columns, and what each has shown so far.
  void Start(std::vector<Convention> shown);
  void Select(size_t column) { selected_ = column < columns_.size() ? column : 0; }
  // Semicolons are the delimiter where the comma is the decimal mark.
  void DoubtDecimalPoint() { usual_ = DecimalMark::kComma; }
  // Reads each value by itself, for an input whose values come from many writers.
  void LearnNothing() { learns_ = false; }
  bool AgreesWith(const Conventions& other) const { return columns_ == other.columns_; }

  // These concern the selected column.
  DecimalMark mark() const { return columns_[selected_].mark; }
  bool TakesPoint(const HiveType& type) const {
    return mark() == DecimalMark::kPoint ||
           (!learns_ && mark() == DecimalMark::kDetect && usual_ == DecimalMark::kPoint &&
            type.kind > TypeKind::kBigint);
  }
  absl::StatusOr<std::string> ParseNumber(std::string_view text, const HiveType& type);
  absl::StatusOr<WallTime> ParseTime(std::string_view text, const HiveType& type);

 private:
  DecimalMark MarkWithoutEvidence(std::string_view text, const HiveType& type) const;

  Convention given_;
  std::vector<Convention> columns_;
  std::vector<Convention> shown_;  // at the start
  size_t selected_ = 0;
  DecimalMark usual_ = DecimalMark::kPoint;
  bool learns_ = true;
  size_t format_hint_ = 0;
};

}  // namespace skep::ingest
