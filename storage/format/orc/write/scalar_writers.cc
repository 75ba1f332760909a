#include "storage/format/orc/write/scalar_writers.h"

#include <algorithm>
#include <cmath>
#include <cstring>
#include <functional>
#include <limits>

#include <arrow/util/bitmap_ops.h>

#include "storage/format/orc/cut/value_cutter.h"
#include "storage/format/orc/write/int_column_writer.h"

namespace skep::orc {

namespace {

class BooleanWriter final : public OneStreamWriter<BitEncoder> {
 public:
  BooleanWriter(const ColumnContext& context, uint32_t column) : OneStreamWriter(context, column) {}
  proto::ColumnEncoding Encoding() const override { return Direct(EncodingKind::kDirect); }

 protected:
  absl::Status AppendValid(const arrow::ArrayData& data, int64_t from, int64_t count) override {
    const uint8_t* const bits = data.buffers[1]->data();
    data_.Add(bits, data.offset + from, count);
    trues_ += arrow::internal::CountSetBits(bits, data.offset + from, count);
    return absl::OkStatus();
  }
  void TakeStatistics(proto::ColumnStatistics* out) override {
    out->mutable_bucket_statistics()->add_count(static_cast<uint64_t>(trues_));
    trues_ = 0;
  }

 private:
  int64_t trues_ = 0;
};

class TinyintWriter final : public OneStreamWriter<ByteEncoder> {
 public:
  TinyintWriter(const ColumnContext& context, uint32_t column) : OneStreamWriter(context, column) {
    EnableBloom();
  }
  proto::ColumnEncoding Encoding() const override { return Direct(EncodingKind::kDirect); }

 protected:
  absl::Status AppendValid(const arrow::ArrayData& data, int64_t from, int64_t count) override {
    const int8_t* const values = data.GetValues<int8_t>(1) + from;
    const auto size = static_cast<size_t>(count);
    data_.Add(reinterpret_cast<const uint8_t*>(values), size);
    range_.Add(values, size);
    if (bloom_ != nullptr) {
      for (size_t i = 0; i < size; ++i) bloom_->AddInteger(values[i]);
    }
    return absl::OkStatus();
  }
  void TakeStatistics(proto::ColumnStatistics* out) override { range_.Take(out); }

 private:
  IntRange range_;
};

template <class T>
class FloatingWriter final : public OneStreamWriter<OutStream> {
 public:
  FloatingWriter(const ColumnContext& context, uint32_t column) : OneStreamWriter(context, column) {
    EnableBloom();
  }
  proto::ColumnEncoding Encoding() const override { return Direct(EncodingKind::kDirect); }
  std::unique_ptr<ValueCutter> NewCutter(const StoredColumn& column) override {
    return CutFloats(column, &data_, std::bind_front(&FloatingWriter::Note, this));
  }

 protected:
  absl::Status AppendValid(const arrow::ArrayData& data, int64_t from, int64_t count) override {
    const T* const values = data.GetValues<T>(1) + from;
    const auto size = static_cast<size_t>(count);
    data_.Append(values, size * sizeof(T));  // IEEE 754, little-endian, as in memory
    Note(reinterpret_cast<const uint8_t*>(values), size);
    if (bloom_ != nullptr) {
      for (size_t i = 0; i < size; ++i) bloom_->AddDouble(static_cast<double>(values[i]));
    }
    return absl::OkStatus();
  }
  // Of values among which a NaN may be nothing is said: readers disagree on where it stands (SG-5).
  // A sum that is not a NaN has seen none. Zeros lie between -0.0 and 0.0, whatever a reader holds
  // of their order.
  void TakeStatistics(proto::ColumnStatistics* out) override {
    if (!std::isnan(sum_)) {
      proto::DoubleStatistics* doubles = out->mutable_double_statistics();
      doubles->set_minimum(minimum_ == 0 ? -0.0 : minimum_);
      doubles->set_maximum(maximum_ == 0 ? 0.0 : maximum_);
      doubles->set_sum(sum_);
    }
    minimum_ = std::numeric_limits<double>::infinity();
    maximum_ = -std::numeric_limits<double>::infinity();
    sum_ = 0;
  }

 private:
  // The values need not be aligned.
  void Note(const uint8_t* values, size_t count) {
    T low = static_cast<T>(minimum_), high = static_cast<T>(maximum_);
    double sum = sum_;
    for (size_t i = 0; i < count; ++i) {
      T value = 0;
      std::memcpy(&value, values + i * sizeof(T), sizeof(T));
      low = value < low ? value : low;
      high = value > high ? value : high;
      sum += static_cast<double>(value);
    }
    minimum_ = static_cast<double>(low);
    maximum_ = static_cast<double>(high);
    sum_ = sum;
  }

  double minimum_ = std::numeric_limits<double>::infinity();
  double maximum_ = -std::numeric_limits<double>::infinity();
  double sum_ = 0;
};

// The bytes of the values, and their lengths.
class BinaryWriter final
    : public TwoStreamWriter<OutStream, StreamKind::kLength, Signedness::kUnsigned> {
 public:
  BinaryWriter(const ColumnContext& context, uint32_t column) : TwoStreamWriter(context, column) {
    EnableBloom();
  }
  proto::ColumnEncoding Encoding() const override { return Direct(EncodingKind::kDirectV2); }

 protected:
  absl::Status AppendValid(const arrow::ArrayData& data, int64_t from, int64_t count) override {
    const int32_t* const offsets = data.GetValues<int32_t>(1) + from;
    const auto bytes = static_cast<size_t>(offsets[count] - offsets[0]);
    const char* const first =
        bytes == 0 ? nullptr : reinterpret_cast<const char*>(data.buffers[2]->data());
    if (bytes > 0) data_.Append(first + offsets[0], bytes);
    for (int64_t i = 0; i < count; ++i) {
      const int32_t length = offsets[i + 1] - offsets[i];
      secondary_.Add(&length, 1);
      if (bloom_ != nullptr) {
        bloom_->AddBytes(length == 0
                             ? std::string_view()
                             : std::string_view(first + offsets[i], static_cast<size_t>(length)));
      }
    }
    total_ += static_cast<int64_t>(bytes);
    return absl::OkStatus();
  }
  void TakeStatistics(proto::ColumnStatistics* out) override {
    out->mutable_binary_statistics()->set_sum(total_);
    total_ = 0;
  }

 private:
  int64_t total_ = 0;
};

}  // namespace

std::unique_ptr<ColumnWriter> MakeBooleanWriter(const ColumnContext& context, uint32_t column) {
  return std::make_unique<BooleanWriter>(context, column);
}
std::unique_ptr<ColumnWriter> MakeTinyintWriter(const ColumnContext& context, uint32_t column) {
  return std::make_unique<TinyintWriter>(context, column);
}
std::unique_ptr<ColumnWriter> MakeFloatWriter(const ColumnContext& context, uint32_t column) {
  return std::make_unique<FloatingWriter<float>>(context, column);
}
std::unique_ptr<ColumnWriter> MakeDoubleWriter(const ColumnContext& context, uint32_t column) {
  return std::make_unique<FloatingWriter<double>>(context, column);
}
std::unique_ptr<ColumnWriter> MakeBinaryWriter(const ColumnContext& context, uint32_t column) {
  return std::make_unique<BinaryWriter>(context, column);
}

}  // namespace skep::orc
