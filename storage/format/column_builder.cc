#include "storage/format/column_builder.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include <arrow/api.h>
#include <arrow/util/bit_util.h>

#include "storage/base/text.h"
#include "storage/format/json_text.h"
#include "storage/format/timestamp_type.h"
#include "storage/format/vocabulary.h"

namespace skep::format {
namespace {

constexpr std::string_view kDecimalDigits = "0123456789";

size_t ValueWidth(const HiveType& type) {
  switch (type.kind) {
    case TypeKind::kBoolean:
    case TypeKind::kUnion:
      return 1;
    case TypeKind::kTimestamp:
    case TypeKind::kTimestampLocalTz:
      return sizeof(int64_t);
    default:
      return std::max(0, ArrowTypeOf(type)->byte_width());
  }
}

template <class T>
std::optional<T> ParseNumber(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  T value{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

// Hive also reads "2024-1-5 7:03:00".
std::string PadSingleDigits(std::string_view text) {
  std::string padded;
  const size_t fraction = text.find('.');
  const auto is_digit = [&](size_t i) {
    return i < text.size() && kDecimalDigits.find(text[i]) != std::string_view::npos;
  };
  for (size_t i = 0; i < text.size(); ++i) {
    if (i > 0 && i < fraction && is_digit(i) && !is_digit(i - 1) && !is_digit(i + 1)) padded += '0';
    padded += text[i];
  }
  return padded;
}

// A bitmap with all bits set except `cleared`.
std::shared_ptr<arrow::Buffer> BitmapWithout(const std::vector<int64_t>& cleared, int64_t length) {
  std::vector<uint8_t> bits((length + 7) / 8, 0xFF);
  for (const int64_t index : cleared) arrow::bit_util::ClearBit(bits.data(), index);
  return arrow::Buffer::FromVector(std::move(bits));
}

}  // namespace

std::optional<arrow::Decimal128> ParseUnscaled(std::string_view text, int32_t scale, Fit fit) {
  constexpr int kMaxDigits = 38;
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  int64_t exponent = 0;
  if (const size_t e = text.find_first_of("eE"); e != std::string_view::npos) {
    const std::optional<int16_t> parsed = ParseNumber<int16_t>(text.substr(e + 1));
    if (!parsed) return std::nullopt;
    exponent = *parsed;
    text = text.substr(0, e);
  }
  if (text.empty() || text == ".") return std::nullopt;
  const size_t point = std::min(text.find('.'), text.size());
  int64_t wanted = static_cast<int64_t>(point) + exponent + scale;  // digits still to take
  __int128 value = 0;
  int digits = 0;
  bool round_up = false;
  for (size_t i = 0; i < text.size() || wanted > 0; ++i) {
    if (i == point) continue;
    const int digit = i < text.size() ? text[i] - '0' : 0;
    if (digit < 0 || digit > 9) return std::nullopt;
    if (wanted > 0) {
      if ((value != 0 || digit != 0) && ++digits > kMaxDigits) return std::nullopt;
      value = value * 10 + digit;
    } else if (digit != 0 && fit == Fit::kExact) {
      return std::nullopt;
    } else if (wanted == 0) {
      round_up = digit >= 5;
    }
    --wanted;
  }
  if (round_up) ++value;
  if (negative) value = -value;
  return arrow::Decimal128(static_cast<int64_t>(value >> 64), static_cast<uint64_t>(value));
}

ColumnBuilder::ColumnBuilder(HiveType type) : type_(std::move(type)), width_(ValueWidth(type_)) {
  for (const HiveType& child : type_.children) children_.emplace_back(child);
}

template <class T>
bool ColumnBuilder::Push(T value) {
  values_.append(reinterpret_cast<const char*>(&value), sizeof(value));
  ++length_;
  return true;
}

template <class T>
bool ColumnBuilder::PushNarrowed(int64_t value) {
  return std::in_range<T>(value) && Push(static_cast<T>(value));
}

void ColumnBuilder::AppendNull() {
  null_rows_.push_back(length_++);
  values_.append(width_, '\0');
  if (type_.kind == TypeKind::kStruct || type_.kind == TypeKind::kUnion) {
    for (ColumnBuilder& child : children_) child.AppendNull();
  } else if (type_.kind == TypeKind::kTimestamp || type_.kind == TypeKind::kTimestampLocalTz) {
    nanos_.push_back(0);
  } else if (width_ == 0) {
    offsets_.push_back(offsets_.back());
  }
}

void ColumnBuilder::AppendBoolean(bool value) { Push(value); }

bool ColumnBuilder::AppendInteger(int64_t value) {
  switch (type_.kind) {
    case TypeKind::kTinyint:
      return PushNarrowed<int8_t>(value);
    case TypeKind::kSmallint:
      return PushNarrowed<int16_t>(value);
    case TypeKind::kInt:
      return PushNarrowed<int32_t>(value);
    case TypeKind::kDate:
      return value >= kMinDay && value <= kMaxDay && PushNarrowed<int32_t>(value);
    default:
      return Push(value);
  }
}

void ColumnBuilder::AppendDouble(double value) {
  type_.kind == TypeKind::kFloat ? Push(static_cast<float>(value)) : Push(value);
}

bool ColumnBuilder::AppendDecimal(const arrow::Decimal128& unscaled) {
  return unscaled.FitsInPrecision(type_.precision) && Push(unscaled.ToBytes());
}

bool ColumnBuilder::AppendTime(WallTime time) {
  if (time.us < kMinWallMicros || time.us > kMaxWallMicros) return false;
  nanos_.push_back(time.sub);
  return Push(time.us);
}

bool ColumnBuilder::AppendBytes(std::string_view bytes, Fit fit) {
  int64_t padding = 0;
  if (type_.kind == TypeKind::kChar || type_.kind == TypeKind::kVarchar) {
    if (type_.kind == TypeKind::kChar) bytes = bytes.substr(0, bytes.find_last_not_of(' ') + 1);
    const std::string_view prefix = CharacterPrefix(bytes, type_.length);
    if (prefix.size() < bytes.size() && fit == Fit::kExact) return false;
    bytes = prefix;
    if (type_.kind == TypeKind::kChar) padding = type_.length - CharacterCount(bytes);
  }
  if (values_.size() + bytes.size() + padding > INT32_MAX) return false;
  values_.append(bytes);
  if (padding > 0) values_.append(padding, ' ');
  offsets_.push_back(static_cast<int32_t>(values_.size()));
  ++length_;
  return true;
}

bool ColumnBuilder::AppendIntegerText(std::string_view text, Fit fit) {
  if (const auto value = ParseNumber<int64_t>(text)) return AppendInteger(*value);
  if (fit == Fit::kAsHive) {
    const size_t point = text.find('.');
    return point != std::string_view::npos &&
           text.find_first_not_of(kDecimalDigits, point + 1) == std::string_view::npos &&
           AppendIntegerText(text.substr(0, point), fit);
  }
  int64_t value = 0;  // "3.0", "1E3"
  const std::optional<arrow::Decimal128> whole = ParseUnscaled(text, 0, fit);
  return whole && whole->ToInteger(&value).ok() && AppendInteger(value);
}

bool ColumnBuilder::AppendTemporalText(std::string_view text, Fit fit) {
  std::optional<WallTime> time = ParseTimestamp(text);
  if (!time && fit == Fit::kAsHive) time = ParseTimestamp(PadSingleDigits(TrimBlanks(text)));
  if (!time) return false;
  if (type_.kind != TypeKind::kDate) return AppendTime(*time);
  const bool midnight = time->us % kMicrosPerDay == 0 && time->sub == 0;
  return (midnight || fit == Fit::kAsHive) && AppendInteger(FloorDivide(time->us, kMicrosPerDay));
}

bool ColumnBuilder::AppendText(std::string_view text, Fit fit) {
  switch (type_.kind) {
    case TypeKind::kBoolean:
      if (AsciiEqualsIgnoreCase(text, "true")) return Push(true);
      return AsciiEqualsIgnoreCase(text, "false") && Push(false);
    case TypeKind::kTinyint:
    case TypeKind::kSmallint:
    case TypeKind::kInt:
    case TypeKind::kBigint:
      return AppendIntegerText(text, fit);
    case TypeKind::kFloat: {
      const auto value = ParseNumber<float>(TrimBlanks(text));
      return value && Push(*value);
    }
    case TypeKind::kDouble: {
      const auto value = ParseNumber<double>(TrimBlanks(text));
      return value && Push(*value);
    }
    case TypeKind::kDecimal: {
      const auto value = ParseUnscaled(TrimBlanks(text), type_.scale, fit);
      return value && AppendDecimal(*value);
    }
    case TypeKind::kString:
    case TypeKind::kChar:
    case TypeKind::kVarchar:
    case TypeKind::kBinary:
      return AppendBytes(text, fit);
    case TypeKind::kDate:
    case TypeKind::kTimestamp:
    case TypeKind::kTimestampLocalTz:
      return AppendTemporalText(text, fit);
    default:
      return false;
  }
}

void ColumnBuilder::EndNested() {
  ++length_;
  if (type_.kind == TypeKind::kStruct) return;
  offsets_.push_back(static_cast<int32_t>(children_[0].length()));
}

ColumnBuilder& ColumnBuilder::BeginUnion(size_t tag) {
  Push(static_cast<int8_t>(tag));
  for (size_t i = 0; i < children_.size(); ++i) {
    if (i != tag) children_[i].AppendNull();
  }
  return children_[tag];
}

std::shared_ptr<arrow::ArrayData> ColumnBuilder::FinishData(
    const std::shared_ptr<arrow::DataType>& type) {
  const int64_t length = std::exchange(length_, 0);
  auto data = arrow::ArrayData::Make(type, length, {nullptr}, std::ssize(null_rows_));
  if (!null_rows_.empty()) data->buffers[0] = BitmapWithout(std::exchange(null_rows_, {}), length);
  const auto values = arrow::Buffer::FromString(std::exchange(values_, {}));
  const auto offsets = arrow::Buffer::FromVector(std::exchange(offsets_, {0}));
  const auto add_child = [&](const std::shared_ptr<arrow::DataType>& of,
                             const std::shared_ptr<arrow::Buffer>& buffer) {
    data->child_data.push_back(arrow::ArrayData::Make(of, length, {nullptr, buffer}, 0));
  };
  switch (type_.kind) {
    case TypeKind::kBoolean: {
      std::vector<int64_t> falses;
      for (int64_t i = 0; i < length; ++i) {
        if (values->data()[i] == 0) falses.push_back(i);
      }
      data->buffers.push_back(BitmapWithout(falses, length));
      break;
    }
    case TypeKind::kTimestamp:
    case TypeKind::kTimestampLocalTz:
      add_child(TimestampStorage()->field(0)->type(), values);
      add_child(arrow::int16(), arrow::Buffer::FromVector(std::exchange(nanos_, {})));
      break;
    case TypeKind::kMap: {
      const auto& entry = type->field(0)->type();
      auto entries = arrow::ArrayData::Make(entry, children_[0].length(), {nullptr}, 0);
      entries->child_data = {children_[0].FinishData(entry->field(0)->type()),
                             children_[1].FinishData(entry->field(1)->type())};
      data->buffers.push_back(offsets);
      data->child_data = {entries};
      break;
    }
    case TypeKind::kList:
    case TypeKind::kUnion:
    case TypeKind::kStruct:
      if (type_.kind == TypeKind::kList) data->buffers.push_back(offsets);
      if (type_.kind == TypeKind::kUnion) add_child(arrow::int8(), values);
      for (ColumnBuilder& child : children_) {
        const auto field = static_cast<int>(data->child_data.size());
        data->child_data.push_back(child.FinishData(type->field(field)->type()));
      }
      break;
    default:
      if (width_ == 0) data->buffers.push_back(offsets);
      data->buffers.push_back(values);
  }
  return data;
}

std::shared_ptr<arrow::Array> ColumnBuilder::Finish() {
  return arrow::MakeArray(FinishData(ArrowTypeOf(type_)));
}

BatchBuilder::BatchBuilder(const std::vector<Column>& columns) : schema_(ArrowSchemaOf(columns)) {
  for (const Column& column : columns) builders_.emplace_back(column.type);
}

std::shared_ptr<arrow::RecordBatch> BatchBuilder::Finish(int64_t rows) {
  arrow::ArrayVector arrays;
  for (ColumnBuilder& builder : builders_) {
    while (builder.length() < rows) builder.AppendNull();
    arrays.push_back(builder.Finish());
  }
  return arrow::RecordBatch::Make(schema_, rows, std::move(arrays));
}

}  // namespace skep::format
