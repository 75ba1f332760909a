#pragma once

// SMALLINT, INT, BIGINT and DATE columns. Apart from the other types because the five system
// columns of ACID files are filled from runs.

#include <cstdint>
#include <limits>

#include "storage/format/orc/write/column_writer.h"

namespace skep::orc {

// Minimum, maximum and sum, which is exact for up to 2^63 values.
struct IntRange {
  int64_t minimum = std::numeric_limits<int64_t>::max();
  int64_t maximum = std::numeric_limits<int64_t>::min();
  __int128 sum = 0;

  template <class T>
  void Add(const T* values, size_t count);  // of signed integers
  void AddArithmetic(int64_t first, int64_t step, int64_t count);
  // As integer statistics; starts anew.
  void Take(proto::ColumnStatistics* out);
};

class IntColumnWriter final : public OneStreamWriter<IntEncoder> {
 public:
  IntColumnWriter(const ColumnContext& context, TypeKind kind, uint32_t column);

  // first, first + step, …: costs nothing per value.
  void AppendArithmetic(int64_t first, int64_t step, int64_t count);

  proto::ColumnEncoding Encoding() const override { return Direct(EncodingKind::kDirectV2); }
  std::unique_ptr<ValueCutter> NewCutter(const StoredColumn& column) override;

 protected:
  absl::Status AppendValid(const arrow::ArrayData& data, int64_t from, int64_t count) override;
  void TakeStatistics(proto::ColumnStatistics* out) override;

 private:
  template <class T>
  void AddValues(const T* values, size_t count) {
    range_.Add(values, count);
    if (bloom_ != nullptr) {
      for (size_t i = 0; i < count; ++i) bloom_->AddInteger(values[i]);
    }
    data_.Add(values, count);
  }
  absl::Status AppendHybridDays(const int32_t* days, int64_t count);

  const TypeKind kind_;
  IntRange range_;
};

}  // namespace skep::orc
