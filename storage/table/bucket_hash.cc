#include "storage/table/bucket_hash.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <limits>
#include <string_view>

#include <arrow/api.h>
#include <fmt/format.h>

#include "storage/acid/names.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"
#include "storage/model/errors.h"
#include "storage/model/storage_properties.h"

namespace skep::table {
namespace {

// Java's bytes are signed.
uint32_t SignExtended(char byte) { return static_cast<uint32_t>(int{static_cast<int8_t>(byte)}); }

// Murmur3 x86_32 with Hive's seed. No library's version will do, because Hive sign-extends the
// trailing bytes.
uint32_t HiveMurmur3(std::string_view bytes) {
  const auto scramble = [](uint32_t word) { return std::rotl(word * 0xcc9e2d51, 15) * 0x1b873593; };
  uint32_t hash = 104729;
  size_t at = 0;
  for (; at + 4 <= bytes.size(); at += 4) {
    uint32_t word = 0;
    std::memcpy(&word, bytes.data() + at, 4);
    hash = std::rotl(hash ^ scramble(word), 13) * 5 + 0xe6546b64;
  }
  uint32_t tail = 0;
  for (int shift = 0; at < bytes.size(); ++at, shift += 8) tail ^= SignExtended(bytes[at]) << shift;
  hash ^= scramble(tail) ^ static_cast<uint32_t>(bytes.size());
  hash = (hash ^ hash >> 16) * 0x85ebca6b;
  hash = (hash ^ hash >> 13) * 0xc2b2ae35;
  return hash ^ hash >> 16;
}

template <class T>
uint32_t HashInteger(T value, bool murmur) {
  if (!murmur || sizeof(T) == 1) {
    const auto wide = static_cast<uint64_t>(int64_t{value});
    return static_cast<uint32_t>(sizeof(T) == 8 ? wide ^ wide >> 32 : wide);
  }
  auto bytes = std::bit_cast<std::array<char, sizeof(T)>>(value);
  std::ranges::reverse(bytes);
  return HiveMurmur3({bytes.data(), bytes.size()});
}

// Version 2 converts the bits back to a floating-point number and hashes the bits of that.
template <class Bits, class T>
uint32_t HashFloating(T value, bool murmur) {
  const auto bits =
      std::bit_cast<Bits>(std::isnan(value) ? std::numeric_limits<T>::quiet_NaN() : value);
  return HashInteger(murmur ? std::bit_cast<Bits>(static_cast<T>(bits)) : bits, murmur);
}

uint32_t HashValue(const arrow::Array& array, int64_t row, TypeKind kind, bool murmur) {
  const arrow::ArrayData& data = *array.data();
  switch (kind) {
    case TypeKind::kBoolean:
      return static_cast<const arrow::BooleanArray&>(array).Value(row) ? 1 : 0;
    case TypeKind::kTinyint:
      return HashInteger(data.GetValues<int8_t>(1)[row], murmur);
    case TypeKind::kSmallint:
      return HashInteger(data.GetValues<int16_t>(1)[row], murmur);
    case TypeKind::kInt:
    case TypeKind::kDate:
      return HashInteger(data.GetValues<int32_t>(1)[row], murmur);
    case TypeKind::kBigint:
      return HashInteger(data.GetValues<int64_t>(1)[row], murmur);
    case TypeKind::kFloat:
      return HashFloating<int32_t>(data.GetValues<float>(1)[row], murmur);
    case TypeKind::kDouble:
      return HashFloating<int64_t>(data.GetValues<double>(1)[row], murmur);
    default:
      break;
  }
  std::string_view text = static_cast<const arrow::StringArray&>(array).GetView(row);
  if (kind == TypeKind::kChar) text = text.substr(0, text.find_last_not_of(' ') + 1);
  if (murmur) return HiveMurmur3(text);
  uint32_t hash = kind == TypeKind::kString ? 0 : 1;
  for (const char byte : text) hash = hash * 31 + SignExtended(byte);
  return hash;
}

// Hive's hashes of the other types depend on the JVM's time zone or on the size of a buffer.
bool IsHashable(const HiveType& type) {
  return type.kind <= TypeKind::kDouble || format::IsCharacterType(type) ||
         type.kind == TypeKind::kDate;
}

}  // namespace

absl::StatusOr<BucketHash> BucketHash::Make(const TableSchema& schema,
                                            const Properties& properties) {
  const auto refuse = [&](const std::string& reason) {
    const std::string clause = BucketingClause(schema.bucketing);
    return MakeError(
        ErrorReason::kNotSupported,
        fmt::format(
            "Skep cannot place rows {}: {}; use a table with other bucketing", clause, reason),
        {{"what", clause}});
  };
  const std::string version = PropertyIgnoreCase(properties, kBucketingVersionProperty);
  if (!version.empty() && version != "1" && version != "2") {
    return refuse("bucketing_version is " + Printable(version) + ", not 1 or 2");
  }
  if (schema.bucketing.count > acid::kMaxBuckets) return refuse("there are more than 4096");
  BucketHash hash;
  hash.murmur_ = version == "2";
  hash.buckets_ = std::max(1, schema.bucketing.count);
  for (const std::string& name : schema.bucketing.columns) {
    const auto column = std::ranges::find(schema.columns, name, &Column::name);
    if (column == schema.columns.end() || !IsHashable(column->type)) {
      return refuse("Hive has no portable hash for the type of `" + name + "`");
    }
    hash.keys_.push_back({static_cast<int>(column - schema.columns.begin()), column->type.kind});
  }
  return hash;
}

std::vector<int32_t> BucketHash::BucketsOf(const arrow::RecordBatch& rows) const {
  std::vector<int32_t> hashes(rows.num_rows());
  for (const Key& key : keys_) {
    const auto array = rows.column(key.index);
    for (int64_t row = 0; row < rows.num_rows(); ++row) {
      const uint32_t hash = array->IsNull(row) ? 0 : HashValue(*array, row, key.kind, murmur_);
      hashes[row] = static_cast<int32_t>(static_cast<uint32_t>(hashes[row]) * 31 + hash);
    }
  }
  for (int32_t& hash : hashes) hash = (hash & INT32_MAX) % buckets_;
  return hashes;
}

}  // namespace skep::table
