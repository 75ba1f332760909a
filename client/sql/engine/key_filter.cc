#include "client/sql/engine/key_filter.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <string_view>
#include <utility>

#include <arrow/api.h>

namespace skep::sql {
namespace {

constexpr int64_t kBitsPerKey = 24;

uint64_t KeyHash(int64_t key) {
  const uint64_t mixed = static_cast<uint64_t>(key) * 0x9e3779b97f4a7c15;
  return (mixed ^ (mixed >> 32)) * 0x9e3779b97f4a7c15;
}
uint64_t KeyHash(std::string_view key) { return std::hash<std::string_view>()(key); }

}  // namespace

bool KeyFilter::Supports(const HiveType& a, const HiveType& b) {
  const auto is_number = [](const HiveType& type) {
    return type.kind == TypeKind::kInt || type.kind == TypeKind::kBigint;
  };
  return (is_number(a) && is_number(b)) || (a.kind == TypeKind::kString && b.kind == a.kind);
}

KeyFilter::KeyFilter(std::string column, int64_t expected_keys)
    : column_(std::move(column)),
      shift_(std::countl_zero(
          static_cast<uint64_t>(std::max<int64_t>(expected_keys, 1024) * kBitsPerKey))),
      bits_(size_t{1} << (64 - 6 - shift_)) {}

void KeyFilter::Add(const VectorReader& keys, const HiveType& type, idx_t count) {
  Scalar key;
  for (idx_t row = 0; row < count; ++row) {
    if (keys.IsNull(row)) continue;
    if (type.kind == TypeKind::kString) keys.Load(row, &key);
    const uint64_t hash = type.kind == TypeKind::kString
                              ? KeyHash(key.text)
                              : KeyHash(static_cast<int64_t>(keys.Integer(row)));
    bits_[(hash >> shift_) / 64] |= uint64_t{1} << (hash >> shift_) % 64;
  }
}

KeyFilter KeyFilter::Share(std::string column, int64_t share, int64_t shares) {
  KeyFilter filter(std::move(column), 0);
  for (int64_t bit = share; bit < 64 * std::ssize(filter.bits_); bit += shares)
    filter.bits_[bit / 64] |= uint64_t{1} << bit % 64;
  filter.keeps_unread_ = share == 0;
  return filter;
}

// A NULL has the hash 0.
template <class HashAt>
std::vector<table::RowRun> KeyFilter::Matching(const arrow::Array& keys,
                                               const std::vector<table::RowRun>& live,
                                               const HashAt& hash_at) const {
  std::vector<table::RowRun> matching;
  const uint64_t* const bits = bits_.data();
  const int shift = shift_;
  const bool has_nulls = keys.null_count() > 0;
  for (const auto& [first, length] : live) {
    for (int64_t row = first, end = first + length; row < end; ++row) {
      const uint64_t bit = has_nulls && keys.IsNull(row) ? 0 : hash_at(row) >> shift;
      if ((bits[bit / 64] >> bit % 64 & 1) != 0) [[unlikely]]
        table::AppendRun(row, 1, &matching);
    }
  }
  return matching;
}

void KeyFilter::Narrow(const arrow::RecordBatch& rows, std::vector<table::RowRun>* live) const {
  const std::shared_ptr<arrow::Array> keys = rows.GetColumnByName(column_);
  if (keys == nullptr) {
    if (!keeps_unread_) live->clear();
    return;
  }
  const auto narrow = [&](const auto& values) {
    *live = Matching(*keys, *live, [&values](int64_t row) { return KeyHash(values.GetView(row)); });
  };
  if (keys->type_id() == arrow::Type::INT32)
    return narrow(static_cast<const arrow::Int32Array&>(*keys));
  if (keys->type_id() == arrow::Type::INT64)
    return narrow(static_cast<const arrow::Int64Array&>(*keys));
  if (keys->type_id() == arrow::Type::STRING)
    return narrow(static_cast<const arrow::StringArray&>(*keys));
  const auto& coded = static_cast<const arrow::DictionaryArray&>(*keys);
  const auto& entries = static_cast<const arrow::StringArray&>(*coded.dictionary());
  *live = Matching(*keys, *live, [&](int64_t row) {
    return KeyHash(entries.GetView(coded.GetValueIndex(row)));
  });
}

}  // namespace skep::sql
