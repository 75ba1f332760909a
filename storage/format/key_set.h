#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "storage/format/column_range.h"
#include "storage/format/row_selection.h"

namespace skep::format {

// The values of one column that a scan is looking for, such as the keys on the other side of a
// join. It may contain other values too, and its memory is bounded: a large set keeps only a bit
// for each hash, and a very large one only its range.
//
// A key is a string or an integer. Dates count in days, timestamps in nanoseconds and decimals in
// units of their last digit, all clamped to 64 bits. Thread-safe after Finish.
class KeySet {
 public:
  static bool Supports(const HiveType& type);
  // nullopt unless the literal's key is an integer.
  static std::optional<int64_t> IntegerKey(const Literal& literal);
  // A finished set of all integers from `low` to `high`.
  static KeySet Between(int64_t low, int64_t high);

  void AddIntegers(std::span<const int64_t> keys);
  void AddString(std::string_view key);
  void AddNull() { has_null_ = true; }
  // Adds the values that are not null.
  void AddValues(const arrow::Array& array);
  // Must come after the last addition, and before the calls below.
  void Finish();

  bool MayMatch(const ColumnRange& range) const;
  // Removes rows whose value is not in the set.
  void Narrow(const arrow::Array& array, RowSelection* rows) const;

 private:
  bool MayContain(std::string_view key) const;
  template <class Passes>
  void KeepPassing(const arrow::Array& array, RowSelection* rows, Passes passes) const;
  void NarrowIntegers(const arrow::Array& array, RowSelection* rows) const;

  bool has_null_ = false;
  // The integers, or the hashes of the strings. After Finish they are sorted. Unset if too many.
  std::optional<std::vector<int64_t>> integers_{std::in_place};
  int64_t low_ = INT64_MAX;
  int64_t high_ = INT64_MIN;
  // Likewise.
  std::optional<std::vector<std::string>> strings_{std::in_place};
  size_t string_bytes_ = 0;
  std::optional<std::string> lowest_string_;
  std::string highest_string_;
  // A bit for each integer from `low_`, or with `hash_shift_` for each hash. Empty: all are set.
  std::vector<uint8_t> bits_;
  int hash_shift_ = 0;
};

// Rows are not needed unless their `column` is among `keys`.
struct KeyFilter {
  std::string column;
  std::shared_ptr<const KeySet> keys;
};

}  // namespace skep::format
