#include "storage/format/orc/encoding/decimal_text.h"

#include <fmt/format.h>

#include "storage/format/json_text.h"

namespace skep::orc {

namespace {

constexpr int kMostTextDigits = 38;

}  // namespace

int128_t LargestDecimal(int32_t digits) {
  int128_t largest = 0;
  for (int32_t i = 0; i < digits; ++i) largest = largest * 10 + 9;
  return largest;
}

bool FitsDecimal(int128_t unscaled) {
  static const int128_t kLargest = LargestDecimal(kMostTextDigits);
  return unscaled >= -kLargest && unscaled <= kLargest;
}

std::string DecimalText(int128_t unscaled, int32_t scale) {
  return format::DecimalText(fmt::to_string(unscaled), scale);
}

}  // namespace skep::orc
