#include "storage/table/rows/bucket_hash.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <limits>
#include <string_view>

#include <arrow/api.h>
#include <fmt/format.h>

#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/stored_time.h"
#include "storage/format/timestamp_type.h"
#include "storage/format/value_text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/storage_properties.h"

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

void AppendBigEndian(__int128 value, int bytes, std::string* out) {
  while (bytes-- > 0) *out += static_cast<char>(value >> 8 * bytes);
}

// Hadoop's variable-length integer.
void AppendVLong(int64_t value, std::string* out) {
  if (value >= -112 && value <= 127) return out->push_back(static_cast<char>(value));
  const auto magnitude = static_cast<uint64_t>(value < 0 ? ~value : value);
  const int bytes = (71 - std::countl_zero(magnitude)) / 8;
  *out += static_cast<char>((value < 0 ? -120 : -112) - bytes);
  AppendBigEndian(magnitude, bytes, out);
}

// Both versions first remove the fraction's trailing zeros. Version 1 is BigDecimal's hash.
uint32_t HashDecimal(__int128 value, int32_t scale, bool murmur) {
  for (; scale > 0 && value % 10 == 0; --scale) value /= 10;
  if (murmur) {
    int length = 1;
    while ((value < 0 ? ~value : value) >> (8 * length - 1) != 0) ++length;
    std::string bytes;
    AppendBigEndian(value, length, &bytes);
    return HiveMurmur3(bytes);
  }
  uint32_t hash = 0;
  for (int shift = 96; shift >= 0; shift -= 32)
    hash = hash * 31 + static_cast<uint32_t>((value < 0 ? -value : value) >> shift);
  return (value < 0 ? -hash : hash) * 31 + scale;
}

// Version 1 hashes the instant in the zone and calendar of Hive's JVM, and version 2 the bytes of a
// TimestampWritable.
uint32_t HashTimestamp(WallTime time, const orc::WriterZone& zone, bool murmur) {
  const int64_t seconds = FloorDivide(time.us, kMicrosPerSecond);
  int64_t nanos = (time.us - seconds * kMicrosPerSecond) * 1000 + time.sub;
  if (!murmur) {
    const int64_t hybrid = format::ConvertDayOf(time.us, ProlepticToHybrid).value_or(time.us);
    return HashInteger(zone.ToInstant(FloorDivide(hybrid, kMicrosPerSecond)) << 30 | nanos, murmur);
  }
  int64_t reversed = 0;
  for (int digit = 0; digit < 9; ++digit, nanos /= 10) reversed = reversed * 10 + nanos % 10;
  const bool wide = seconds >> 31 != 0;
  const bool continues = wide || reversed != 0;
  std::string bytes;
  AppendBigEndian(continues ? seconds | int64_t{1} << 31 : seconds, 4, &bytes);
  if (continues) AppendVLong(wide ? ~reversed : reversed, &bytes);
  if (wide) AppendVLong(seconds >> 31, &bytes);
  return HiveMurmur3(bytes);
}

uint32_t HashText(std::string_view text, TypeKind kind, bool murmur) {
  if (kind == TypeKind::kChar) text = text.substr(0, text.find_last_not_of(' ') + 1);
  // Hive hashes the whole buffer of a BytesWritable, which is half as long again.
  if (murmur && kind == TypeKind::kBinary)
    return HiveMurmur3(std::string(text).append(text.size() / 2, '\0'));
  if (murmur) return HiveMurmur3(text);
  uint32_t hash = kind == TypeKind::kString ? 0 : 1;
  for (const char byte : text) hash = hash * 31 + SignExtended(byte);
  return hash;
}

uint32_t HashValue(const arrow::Array& array,
                   int64_t row,
                   TypeKind kind,
                   const orc::WriterZone& zone,
                   bool murmur) {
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
    case TypeKind::kDecimal: {
      __int128 value = 0;
      std::memcpy(
          &value, static_cast<const arrow::Decimal128Array&>(array).GetValue(row), sizeof(value));
      return HashDecimal(
          value, static_cast<const arrow::DecimalType&>(*array.type()).scale(), murmur);
    }
    case TypeKind::kTimestamp:
      return HashTimestamp(format::TimestampReader(array).At(row), zone, murmur);
    default:
      return HashText(static_cast<const arrow::BinaryArray&>(array).GetView(row), kind, murmur);
  }
}

bool IsHashable(const HiveType& type) {
  return format::IsPrimitive(type) && type.kind != TypeKind::kTimestampLocalTz;
}

}  // namespace

int32_t HashOfValue(
    const HiveType& type, __int128 integer, double real, std::string_view text, bool murmur) {
  const auto hash = [&]() -> uint32_t {
    switch (type.kind) {
      case TypeKind::kBoolean:
      case TypeKind::kTinyint:
        return HashInteger(static_cast<int8_t>(integer), murmur);
      case TypeKind::kSmallint:
        return HashInteger(static_cast<int16_t>(integer), murmur);
      case TypeKind::kInt:
      case TypeKind::kDate:
        return HashInteger(static_cast<int32_t>(integer), murmur);
      case TypeKind::kBigint:
        return HashInteger(static_cast<int64_t>(integer), murmur);
      case TypeKind::kFloat:
        return HashFloating<int32_t>(static_cast<float>(real), murmur);
      case TypeKind::kDouble:
        return HashFloating<int64_t>(real, murmur);
      case TypeKind::kDecimal:
        return HashDecimal(integer, type.scale, murmur);
      case TypeKind::kTimestamp: {
        const auto sub = static_cast<int16_t>((integer % 1000 + 1000) % 1000);
        const WallTime time{static_cast<int64_t>((integer - sub) / 1000), sub};
        return HashTimestamp(time, orc::WriterZone::Utc(), murmur);
      }
      default:
        return HashText(text, type.kind, murmur);
    }
  };
  return static_cast<int32_t>(hash());
}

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
  SKEP_ASSIGN_OR_RETURN(hash.zone_, format::DefaultZoneOf(properties));
  hash.buckets_ = std::max(1, schema.bucketing.count);
  for (const std::string& name : schema.bucketing.columns) {
    const auto column = std::ranges::find(schema.columns, name, &Column::name);
    if (column == schema.columns.end() || !IsHashable(column->type)) {
      return refuse("it has no hash for the type of `" + name + "`");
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
      const uint32_t hash =
          array->IsNull(row) ? 0 : HashValue(*array, row, key.kind, zone_, murmur_);
      hashes[row] = static_cast<int32_t>(static_cast<uint32_t>(hashes[row]) * 31 + hash);
    }
  }
  for (int32_t& hash : hashes) hash = (hash & INT32_MAX) % buckets_;
  return hashes;
}

}  // namespace skep::table
