#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <optional>

#include "storage/base/vectorized.h"
#include "storage/format/orc/cut/value_cutter.h"
#include "storage/format/orc/encoding/decimal_text.h"
#include "storage/format/orc/write/int_column_writer.h"
#include "storage/format/orc/write/scalar_writers.h"
#include "storage/model/errors.h"

namespace skep::orc {

namespace {

constexpr size_t kDecimalBytes = 16;

int128_t Load(const uint8_t* at) {
  int128_t value = 0;
  std::memcpy(&value, at, sizeof(value));  // two's complement, little-endian
  return value;
}

// Zigzag varint of any length (TY-23).
uint8_t* AppendVarint(int128_t value, uint8_t* out) {
  const auto sign = static_cast<uint128_t>(value >> 127);
  auto zigzag = static_cast<uint128_t>(value) << 1 ^ sign;
  auto low = static_cast<uint64_t>(zigzag);
  while (zigzag >> 64 != 0) {
    *out++ = static_cast<uint8_t>((low & 0x7f) | 0x80);
    zigzag >>= 7;
    low = static_cast<uint64_t>(zigzag);
  }
  for (; low >= 0x80; low >>= 7) *out++ = static_cast<uint8_t>((low & 0x7f) | 0x80);
  *out++ = static_cast<uint8_t>(low);
  return out;
}

// Returns false if the varint of a value has more than eight bytes. Otherwise `narrow` has the
// values, and `words` seven of their zigzag bits in each byte.
SKEP_VECTORIZED bool SpreadShort(const uint8_t* values,
                                 int64_t count,
                                 int64_t* __restrict narrow,
                                 uint64_t* __restrict words) {
  uint64_t beyond = 0;
  for (int64_t i = 0; i < count; ++i) {
    uint64_t low = 0, high = 0;
    std::memcpy(&low, values + i * kDecimalBytes, sizeof(low));
    std::memcpy(&high, values + i * kDecimalBytes + sizeof(low), sizeof(high));
    const uint64_t sign = 0 - (low >> 63);
    uint64_t word = low << 1 ^ sign;
    beyond |= (high ^ sign) | word >> 56;
    word = (word & 0x000000000fffffffU) | (word & 0x00fffffff0000000U) << 4;
    word = (word & 0x00003fff00003fffU) | (word & 0x0fffc0000fffc000U) << 2;
    words[i] = (word & 0x007f007f007f007fU) | (word & 0x3f803f803f803f80U) << 1;
    narrow[i] = static_cast<int64_t>(low);
  }
  return beyond == 0;
}

// The unscaled values, and their scales.
class DecimalWriter final
    : public TwoStreamWriter<OutStream, StreamKind::kSecondary, Signedness::kSigned> {
 public:
  DecimalWriter(const ColumnContext& context, const HiveType& type, uint32_t column)
      : TwoStreamWriter(context, column),
        scale_(type.scale),
        most_(LargestDecimal(type.precision)) {
    EnableBloom();
  }
  proto::ColumnEncoding Encoding() const override { return Direct(EncodingKind::kDirectV2); }
  std::unique_ptr<ValueCutter> NewCutter(const StoredColumn& column) override {
    return CutDecimals(column, &data_, &secondary_, [this](const IntRange& range) {
      Note(range.minimum, range.maximum, range.sum);
    });
  }

 protected:
  absl::Status AppendValid(const arrow::ArrayData& data, int64_t from, int64_t count) override {
    const uint8_t* values =
        data.buffers[1]->data() + (data.offset + from) * static_cast<int64_t>(kDecimalBytes);
    secondary_.AddArithmetic(scale_, 0, static_cast<size_t>(count));
    std::array<uint8_t, kPart * kMostBytes> bytes;
    for (int64_t at = 0; at < count;) {
      const int64_t part = std::min(count - at, kPart);
      const uint8_t* end = EncodeShort(values, part, bytes.data());
      if (end == nullptr) end = EncodeAny(values, part, bytes.data());
      data_.Append(bytes.data(), static_cast<size_t>(end - bytes.data()));
      for (int64_t i = 0; bloom_ != nullptr && i < part; ++i)
        bloom_->AddBytes(DecimalText(Load(values + i * kDecimalBytes), scale_));
      values += part * kDecimalBytes;
      at += part;
    }
    if (minimum_ < -most_ || maximum_ > most_) {
      return MakeError(ErrorReason::kValueOutOfRange,
                       "a decimal of more digits than its column has");
    }
    return absl::OkStatus();
  }
  void TakeStatistics(proto::ColumnStatistics* out) override {
    proto::DecimalStatistics* decimals = out->mutable_decimal_statistics();
    decimals->set_minimum(DecimalText(minimum_, scale_));
    decimals->set_maximum(DecimalText(maximum_, scale_));
    if (sum_ && FitsDecimal(*sum_)) decimals->set_sum(DecimalText(*sum_, scale_));
    sum_ = 0;
    any_ = false;
  }

 private:
  static constexpr int64_t kPart = 256;
  static constexpr size_t kMostBytes = 19;

  void Note(int128_t low, int128_t high, int128_t sum) {
    minimum_ = !any_ || low < minimum_ ? low : minimum_;
    maximum_ = !any_ || high > maximum_ ? high : maximum_;
    any_ = true;
    if (sum_ && __builtin_add_overflow(*sum_, sum, &*sum_)) sum_.reset();
  }

  // Returns the end of the varints, or null if one would have more than eight bytes.
  uint8_t* EncodeShort(const uint8_t* values, int64_t count, uint8_t* out) {
    std::array<int64_t, kPart> narrow;
    std::array<uint64_t, kPart> words;
    if (!SpreadShort(values, count, narrow.data(), words.data())) return nullptr;
    IntRange range;
    range.Add(narrow.data(), static_cast<size_t>(count));
    Note(range.minimum, range.maximum, range.sum);
    for (int64_t i = 0; i < count; ++i) {
      const int unused = std::countl_zero(words[i] | 1) / 8;
      const uint64_t word = words[i] | 0x0080808080808080U >> (8 * unused);
      std::memcpy(out, &word, sizeof(word));
      out += sizeof(word) - unused;
    }
    return out;
  }

  uint8_t* EncodeAny(const uint8_t* values, int64_t count, uint8_t* out) {
    for (int64_t i = 0; i < count; ++i) {
      const int128_t value = Load(values + i * kDecimalBytes);
      Note(value, value, value);
      out = AppendVarint(value, out);
    }
    return out;
  }

  const int32_t scale_;
  const int128_t most_;
  int128_t minimum_ = 0, maximum_ = 0;
  std::optional<int128_t> sum_ = 0;  // nullopt after an overflow
  bool any_ = false;
};

}  // namespace

std::unique_ptr<ColumnWriter> MakeDecimalWriter(const ColumnContext& context,
                                                const HiveType& type,
                                                uint32_t column) {
  return std::make_unique<DecimalWriter>(context, type, column);
}

}  // namespace skep::orc
