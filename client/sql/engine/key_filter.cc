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

// Whatever stands in place of a NULL is tested like a value; the join drops it.
template <class Array>
std::vector<table::RowRun> KeyFilter::Matching(const Array& keys,
                                               const std::vector<table::RowRun>& live) const {
  std::vector<table::RowRun> matching;
  const uint64_t* const bits = bits_.data();
  const int shift = shift_;
  for (const auto& [first, length] : live) {
    for (int64_t row = first, end = first + length; row < end; ++row) {
      const uint64_t bit = KeyHash(keys.GetView(row)) >> shift;
      if ((bits[bit / 64] >> bit % 64 & 1) != 0) [[unlikely]]
        table::AppendRun(row, 1, &matching);
    }
  }
  return matching;
}

void KeyFilter::Narrow(const arrow::RecordBatch& rows, std::vector<table::RowRun>* live) const {
  const std::shared_ptr<arrow::Array> keys = rows.GetColumnByName(column_);
  const arrow::Type::type type = keys != nullptr ? keys->type_id() : arrow::Type::NA;
  if (type == arrow::Type::INT32)
    *live = Matching(static_cast<const arrow::Int32Array&>(*keys), *live);
  if (type == arrow::Type::INT64)
    *live = Matching(static_cast<const arrow::Int64Array&>(*keys), *live);
  if (type == arrow::Type::STRING)
    *live = Matching(static_cast<const arrow::StringArray&>(*keys), *live);
}

}  // namespace skep::sql
