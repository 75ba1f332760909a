#include "storage/format/compare_values.h"

#include <algorithm>
#include <cstring>
#include <string_view>
#include <type_traits>

#include <arrow/array.h>

#include "storage/base/vectorized.h"
#include "storage/format/timestamp_type.h"

namespace skep::format {
namespace {

template <class T>
Order OrderOf(const T& a, const T& b) {
  return a < b ? -1 : b < a ? 1 : a == b ? Order(0) : std::nullopt;
}

// No value of the column equals a literal with further digits, and its floor is less.
Orders AgainstFloor(Orders wanted, const DecimalLiteral& literal) {
  if (literal.above) wanted.equal = wanted.less;
  return wanted;
}

template <class T, class Wide>
SKEP_VECTORIZED_TEMPLATE void CompareNumbers(
    const T* values, int64_t count, Wide literal, Orders wanted, int8_t* __restrict out) {
  const int8_t less = wanted.less ? 1 : 0, equal = wanted.equal ? 1 : 0;
  const int8_t greater = wanted.greater ? 1 : 0, unordered = wanted.unordered ? 1 : 0;
  for (int64_t i = 0; i < count; ++i) {
    const Wide value = values[i];  // NOLINT(bugprone-signed-char-misuse): a tinyint
    const int8_t rest = value == literal ? equal : unordered;
    out[i] = value < literal ? less : value > literal ? greater : rest;
  }
}

// `order` returns a number below, equal to or above zero for a row.
template <class OrderAt>
void CompareEach(const OrderAt& order, Orders wanted, std::vector<int8_t>& out) {
  const bool results[] = {wanted.less, wanted.equal, wanted.greater};
  int8_t* const to = out.data();
  for (int64_t row = 0, count = std::ssize(out); row < count; ++row) {
    const int sign = order(row);
    to[row] = static_cast<int8_t>(results[1 + (sign > 0) - (sign < 0)]);
  }
}

// Without a branch that depends on the values, unless one begins like a long literal.
void MatchTexts(const arrow::BinaryArray& texts,
                std::string_view literal,
                Orders wanted,
                std::vector<int8_t>& out) {
  const int32_t* const offsets = texts.raw_value_offsets();
  const auto* const bytes = reinterpret_cast<const char*>(texts.raw_data());
  const int64_t last_whole_load = offsets[texts.length()] - int64_t{sizeof(uint64_t)};
  const size_t head_size = std::min(literal.size(), sizeof(uint64_t));
  uint64_t head = 0, mask = 0;
  std::copy_n(literal.data(), head_size, reinterpret_cast<char*>(&head));
  std::memset(&mask, 0xFF, head_size);
  const auto order = [=](int64_t row) {
    const std::string_view text(bytes + offsets[row], offsets[row + 1] - offsets[row]);
    if (offsets[row] > last_whole_load) return text == literal ? 0 : 1;
    uint64_t word = 0;
    std::memcpy(&word, text.data(), sizeof(word));
    const bool begins_alike = (((word & mask) ^ head) | (text.size() ^ literal.size())) == 0;
    return (literal.size() > head_size && begins_alike ? text == literal : begins_alike) ? 0 : 1;
  };
  CompareEach(order, wanted, out);
}

void CompareTexts(const arrow::BinaryArray& texts,
                  bool padded,
                  std::string_view literal,
                  Orders wanted,
                  std::vector<int8_t>& out) {
  const bool equality = wanted.less == wanted.greater;
  if (equality && !padded && texts.length() > 0) return MatchTexts(texts, literal, wanted, out);
  const auto order = [&](int64_t row) {
    std::string_view text = texts.GetView(row);
    if (padded) text = text.substr(0, text.find_last_not_of(' ') + 1);
    return equality && text.size() != literal.size() ? 1 : text.compare(literal);
  };
  CompareEach(order, wanted, out);
}

// In halves, because the compiler compares 128 bits with branches.
SKEP_VECTORIZED void CompareDecimals(const int64_t* halves,
                                     int64_t count,
                                     arrow::BasicDecimal128 literal,
                                     Orders wanted,
                                     int8_t* __restrict out) {
  const int64_t high = literal.high_bits();
  const uint64_t low = literal.low_bits();
  for (int64_t i = 0; i < count; ++i) {
    const auto value_low = static_cast<uint64_t>(halves[2 * i]);
    const int64_t value_high = halves[2 * i + 1];
    const int less = int{value_high < high} | (int{value_high == high} & int{value_low < low});
    const int equal = int{value_high == high} & int{value_low == low};
    const int greater = 1 - less - equal;
    out[i] = static_cast<int8_t>((less & int{wanted.less}) | (equal & int{wanted.equal}) |
                                 (greater & int{wanted.greater}));
  }
}

}  // namespace

Order CompareLiterals(const Literal& bound, const Literal& literal) {
  return std::visit(
      [&](const auto& value) -> Order {
        using T = std::decay_t<decltype(value)>;
        const T& other = std::get<T>(literal);
        if constexpr (std::is_same_v<T, DateLiteral>) {
          return OrderOf(value.days, other.days);
        } else if constexpr (std::is_same_v<T, DecimalLiteral>) {
          return other.above && value.floor == other.floor ? -1 : OrderOf(value.floor, other.floor);
        } else {
          return OrderOf(value, other);
        }
      },
      bound);
}

std::vector<int8_t> CompareValues(const arrow::Array& array,
                                  TypeKind kind,
                                  const Literal& literal,
                                  Orders wanted) {
  std::vector<int8_t> out(array.length());
  const auto numbers = [&]<class T>(T /*type*/, auto value) {
    CompareNumbers(array.data()->GetValues<T>(1), array.length(), value, wanted, out.data());
    return std::move(out);
  };
  switch (kind) {
    case TypeKind::kTinyint:
      return numbers(int8_t(), std::get<int64_t>(literal));
    case TypeKind::kSmallint:
      return numbers(int16_t(), std::get<int64_t>(literal));
    case TypeKind::kInt:
      return numbers(int32_t(), std::get<int64_t>(literal));
    case TypeKind::kBigint:
      return numbers(int64_t(), std::get<int64_t>(literal));
    case TypeKind::kFloat:
      return numbers(float(), std::get<double>(literal));
    case TypeKind::kDouble:
      return numbers(double(), std::get<double>(literal));
    case TypeKind::kDate:
      return numbers(int32_t(), std::get<DateLiteral>(literal).days);
    case TypeKind::kBoolean: {
      const auto& flags = static_cast<const arrow::BooleanArray&>(array);
      const bool flag = std::get<bool>(literal);
      CompareEach([&](int64_t row) { return flags.Value(row) - flag; }, wanted, out);
      return out;
    }
    case TypeKind::kTimestamp:
    case TypeKind::kTimestampLocalTz: {
      const TimestampReader times(array);
      const WallTime time = std::get<WallTime>(literal);
      CompareEach([&](int64_t row) { return *OrderOf(times.At(row), time); }, wanted, out);
      return out;
    }
    case TypeKind::kDecimal: {
      const auto& decimal = std::get<DecimalLiteral>(literal);
      const auto* halves = array.data()->GetValues<int64_t>(1, 2 * array.offset());
      CompareDecimals(
          halves, array.length(), decimal.floor, AgainstFloor(wanted, decimal), out.data());
      return out;
    }
    default:
      CompareTexts(static_cast<const arrow::BinaryArray&>(array),
                   kind == TypeKind::kChar,
                   std::get<std::string>(literal),
                   wanted,
                   out);
      return out;
  }
}

}  // namespace skep::format
