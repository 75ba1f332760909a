#include "storage/format/key_set.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

#include <arrow/array.h>
#include <arrow/util/bit_util.h>

#include "storage/base/saturate.h"
#include "storage/format/timestamp_type.h"

namespace skep::format {
namespace {

constexpr size_t kMaxKeys = 1 << 21;
constexpr size_t kMaxKeysToSort = 1 << 14;
constexpr size_t kMaxKeyStringBytes = 1 << 20;
constexpr uint64_t kBitsPerKey = 16;
constexpr uint64_t kCheapBitmapBits = 1 << 23;

uint64_t MixKey(int64_t key) {
  constexpr uint64_t kGoldenRatio = 0x9e3779b97f4a7c15;
  const uint64_t mixed = static_cast<uint64_t>(key) * kGoldenRatio;
  return (mixed ^ (mixed >> 32)) * kGoldenRatio;
}

int64_t HashOfString(std::string_view key) {
  return static_cast<int64_t>(std::hash<std::string_view>()(key));
}

// A key below `low` wraps to a large distance.
uint64_t KeyDistance(int64_t low, int64_t key) {
  return static_cast<uint64_t>(key) - static_cast<uint64_t>(low);
}

int64_t TimeKey(WallTime time) { return SaturateToInt64(__int128{time.us} * 1000 + time.sub); }

int64_t DecimalKey(const uint8_t* bytes) {
  __int128 value = 0;
  std::memcpy(&value, bytes, sizeof(value));
  return SaturateToInt64(value);
}

// Passes `visit` a function that returns the key of a row.
template <class Visit>
void VisitIntegerKeys(const arrow::Array& array, const Visit& visit) {
  const auto plain = [&](const auto* values) {
    visit([values](int64_t row) { return int64_t{values[row]}; });
  };
  switch (array.type_id()) {
    case arrow::Type::INT8:
      return plain(array.data()->GetValues<int8_t>(1));
    case arrow::Type::INT16:
      return plain(array.data()->GetValues<int16_t>(1));
    case arrow::Type::INT32:
    case arrow::Type::DATE32:
      return plain(array.data()->GetValues<int32_t>(1));
    case arrow::Type::INT64:
      return plain(array.data()->GetValues<int64_t>(1));
    case arrow::Type::DECIMAL128: {
      const uint8_t* bytes = static_cast<const arrow::Decimal128Array&>(array).raw_values();
      return visit([bytes](int64_t row) { return DecimalKey(bytes + row * sizeof(__int128)); });
    }
    default:
      const TimestampReader times(array);
      return visit([&times](int64_t row) { return TimeKey(times.At(row)); });
  }
}

// Whether one of the sorted `keys` is within the bounds, and passes the range's bloom filter.
template <class Key>
bool AnyKeyWithin(const std::vector<Key>& keys,
                  const Key& low,
                  const Key& high,
                  const ColumnRange& range) {
  constexpr ptrdiff_t kMaxProbes = 128;  // among more, one is likely to be a false positive
  const auto first = std::lower_bound(keys.begin(), keys.end(), low);
  const auto end = std::upper_bound(first, keys.end(), high);
  const bool keys_are_values = range.min && std::holds_alternative<Key>(*range.min);
  if (!range.may_contain || !keys_are_values || end - first > kMaxProbes) return first != end;
  return std::any_of(first, end, range.may_contain);
}

}  // namespace

bool KeySet::Supports(const HiveType& type) {
  switch (type.kind) {
    case TypeKind::kTinyint:
    case TypeKind::kSmallint:
    case TypeKind::kInt:
    case TypeKind::kBigint:
    case TypeKind::kDecimal:
    case TypeKind::kDate:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestampLocalTz:
    case TypeKind::kString:
    case TypeKind::kVarchar:
      return true;
    default:
      return false;
  }
}

std::optional<int64_t> KeySet::IntegerKey(const Literal& literal) {
  if (const auto* integer = std::get_if<int64_t>(&literal)) return *integer;
  if (const auto* date = std::get_if<DateLiteral>(&literal)) return date->days;
  if (const auto* time = std::get_if<WallTime>(&literal)) return TimeKey(*time);
  if (const auto* decimal = std::get_if<DecimalLiteral>(&literal))
    return DecimalKey(decimal->floor.native_endian_bytes());
  return std::nullopt;
}

KeySet KeySet::Between(int64_t low, int64_t high) {
  KeySet set;
  set.integers_.reset();
  set.low_ = low;
  set.high_ = high;
  return set;
}

void KeySet::AddIntegers(std::span<const int64_t> keys) {
  if (keys.empty()) return;
  low_ = std::min(low_, std::ranges::min(keys));
  high_ = std::max(high_, std::ranges::max(keys));
  if (integers_ && integers_->size() + keys.size() > kMaxKeys) integers_.reset();
  if (integers_) integers_->insert(integers_->end(), keys.begin(), keys.end());
}

void KeySet::AddString(std::string_view key) {
  AddIntegers(std::array{HashOfString(key)});
  if (!lowest_string_ || key < *lowest_string_) lowest_string_ = key;
  if (key > highest_string_) highest_string_ = key;
  string_bytes_ += sizeof(std::string) + key.size();
  if (string_bytes_ > kMaxKeyStringBytes) strings_.reset();
  if (strings_) strings_->emplace_back(key);
}

void KeySet::AddValues(const arrow::Array& array) {
  if (array.type_id() == arrow::Type::STRING) {
    for (const std::optional<std::string_view> key :
         static_cast<const arrow::StringArray&>(array)) {
      if (key) AddString(*key);
    }
    return;
  }
  std::vector<int64_t> keys;
  VisitIntegerKeys(array, [&](auto key_at) {
    for (int64_t row = 0; row < array.length(); ++row) {
      if (array.IsValid(row)) keys.push_back(key_at(row));
    }
  });
  AddIntegers(keys);
}

void KeySet::Finish() {
  if (strings_) std::ranges::sort(*strings_);
  if (!integers_ || integers_->empty()) return;
  const uint64_t hashes = std::bit_ceil(std::max<uint64_t>(integers_->size(), 8192) * kBitsPerKey);
  const uint64_t span = KeyDistance(low_, high_);
  if (lowest_string_ || span > std::max(hashes, kCheapBitmapBits))
    hash_shift_ = std::countl_zero(hashes) + 1;
  // The bit after the last key's stands for all values outside the range.
  bits_.resize((hash_shift_ > 0 ? hashes : span + 1) / 8 + 1);
  for (const int64_t key : *integers_) {
    const uint64_t bit = hash_shift_ > 0 ? MixKey(key) >> hash_shift_ : KeyDistance(low_, key);
    arrow::bit_util::SetBit(bits_.data(), static_cast<int64_t>(bit));
  }
  if (lowest_string_ || integers_->size() > kMaxKeysToSort) return integers_.reset();
  std::ranges::sort(*integers_);
}

bool KeySet::MayMatch(const ColumnRange& range) const {
  if (has_null_ && range.may_be_null) return true;
  if (!range.may_have_values || low_ > high_) return false;
  if (!range.min || !range.max) return true;
  if (lowest_string_) {
    const auto &low = std::get<std::string>(*range.min), &high = std::get<std::string>(*range.max);
    return strings_ ? AnyKeyWithin(*strings_, low, high, range)
                    : low <= highest_string_ && *lowest_string_ <= high;
  }
  const int64_t low = IntegerKey(*range.min).value_or(INT64_MIN);
  const int64_t high = IntegerKey(*range.max).value_or(INT64_MAX);
  return integers_ ? AnyKeyWithin(*integers_, low, high, range) : low <= high_ && low_ <= high;
}

bool KeySet::MayContain(std::string_view key) const {
  return bits_.empty() ||
         arrow::bit_util::GetBit(bits_.data(), MixKey(HashOfString(key)) >> hash_shift_);
}

// A null that is not in the set is judged by whatever its slot holds, which saves a test.
template <class Passes>
void KeySet::KeepPassing(const arrow::Array& array, RowSelection* rows, Passes passes) const {
  if (!has_null_ || array.null_count() == 0) return KeepRows(rows, passes);
  KeepRows(rows, [&](uint32_t row) { return array.IsNull(row) || passes(row); });
}

void KeySet::NarrowIntegers(const arrow::Array& array, RowSelection* rows) const {
  const uint8_t* const bits = bits_.data();
  const int64_t low = low_;
  const uint64_t span = KeyDistance(low_, high_);
  const int shift = hash_shift_;
  VisitIntegerKeys(array, [&](auto key_at) {
    if (bits_.empty()) {
      KeepPassing(array, rows, [=](uint32_t row) { return KeyDistance(low, key_at(row)) <= span; });
    } else if (shift > 0) {
      KeepPassing(array, rows, [=](uint32_t row) {
        return arrow::bit_util::GetBit(bits, MixKey(key_at(row)) >> shift);
      });
    } else {
      KeepPassing(array, rows, [=](uint32_t row) {
        return arrow::bit_util::GetBit(bits, std::min(KeyDistance(low, key_at(row)), span + 1));
      });
    }
  });
}

void KeySet::Narrow(const arrow::Array& array, RowSelection* rows) const {
  if (low_ > high_) return KeepPassing(array, rows, [](uint32_t) { return false; });
  if (!lowest_string_) return NarrowIntegers(array, rows);
  if (array.type_id() == arrow::Type::STRING) {
    const auto& strings = static_cast<const arrow::StringArray&>(array);
    return KeepPassing(array, rows, [&](uint32_t row) { return MayContain(strings.GetView(row)); });
  }
  const arrow::StringArray entries(array.data()->dictionary);
  std::array<bool, UINT8_MAX + 1> passes{};
  for (int64_t i = 0; i < entries.length(); ++i) passes[i] = MayContain(entries.GetView(i));
  const auto* const indexes = array.data()->GetValues<uint8_t>(1);
  KeepPassing(array, rows, [&](uint32_t row) { return passes[indexes[row]]; });
}

}  // namespace skep::format
