#pragma once

// The bucket of a row in a table that is CLUSTERED BY, as Hive computes it (P-7).

#include <cstdint>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>
#include <arrow/type_fwd.h>

#include "storage/format/orc/zone.h"
#include "storage/model/table.h"

namespace skep::table {

// The hash of one value of a primitive type. The type decides which argument holds it: `integer`
// has also booleans, unscaled decimals, days and nanoseconds.
int32_t HashOfValue(
    const HiveType& type, __int128 integer, double real, std::string_view text, bool murmur);

// Immutable.
class BucketHash {
 public:
  // `bucketing_version` = 2 selects Murmur3; without it Hive uses Java's hashCode. Errors:
  // kNotSupported for another version, more than 4096 buckets, or a column that is nested or a
  // timestamp with local time zone.
  static absl::StatusOr<BucketHash> Make(const TableSchema& schema, const Properties& properties);

  // `rows` begins with the table's columns, in order.
  std::vector<int32_t> BucketsOf(const arrow::RecordBatch& rows) const;

 private:
  struct Key {
    int index = 0;
    TypeKind kind = TypeKind::kString;
  };

  std::vector<Key> keys_;
  int32_t buckets_ = 1;
  bool murmur_ = false;
  orc::WriterZone zone_ = orc::WriterZone::Utc();
};

}  // namespace skep::table
