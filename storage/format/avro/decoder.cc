#include <algorithm>

#include <arrow/util/decimal.h>
#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/format/avro/binary.h"
#include "storage/format/avro/records.h"
#include "storage/format/file_errors.h"

namespace skep::format {
namespace {

constexpr int64_t kNanosInSecond = 1'000'000'000;

// Writers may pad a decimal with its sign.
std::string_view WithoutPadding(std::string_view bytes) {
  while (bytes.size() > 1 && bytes[0] == ((bytes[1] & 0x80) != 0 ? '\xff' : '\0'))
    bytes.remove_prefix(1);
  return bytes;
}

// Functions that return bool return false for a value that does not fit. Damage shows in the input.
class AvroDecoder {
 public:
  AvroDecoder(std::string_view bytes, const StoredTime& time)
      : input_(bytes), time_(time), values_left_((1 << 22) + 256 * std::ssize(bytes)) {}

  const AvroInput& input() const { return input_; }
  // Why a value does not fit, if its type alone does not say so.
  const std::string& problem() const { return problem_; }

  // Some values take no bytes, so the input's end alone does not end a loop. Returns whether to go
  // on.
  bool Count() {
    if (--values_left_ < 0) input_.Fail();
    return input_.ok();
  }

  // `out` is nullptr to skip it.
  bool Field(const AvroReading& field, ColumnBuilder* out) {
    if (field.default_value != nullptr) {
      AvroDecoder constant(*field.default_value, time_);
      return out == nullptr || (constant.Value(field, *out) && constant.input_.ok());
    }
    if (out == nullptr) Skip(*field.stored, 0);
    return out == nullptr || Value(field, *out);
  }

 private:
  template <class Element>
  bool ForEachElement(const Element& element) {
    while (uint64_t count = input_.Run()) {
      for (; count > 0 && input_.ok(); --count) {
        if (!element()) return false;
      }
    }
    return true;
  }

  void Skip(const AvroType& type, int depth) {
    constexpr int kDeepest = 1000;
    if (depth > kDeepest) input_.Fail();
    if (!Count()) return;
    switch (type.kind) {
      case AvroKind::kInt:
      case AvroKind::kLong:
      case AvroKind::kEnum:
        input_.Long();
        return;
      case AvroKind::kUnion:
        return Skip(*type.children[input_.Index(type.children.size())], depth + 1);
      case AvroKind::kRecord:
        for (const AvroType::Field& field : type.fields) Skip(*field.type, depth + 1);
        return;
      case AvroKind::kArray:
      case AvroKind::kMap:
        ForEachElement([&] {
          if (type.kind == AvroKind::kMap) input_.String();
          Skip(*type.children[0], depth + 1);
          return true;
        });
        return;
      default:
        BytesOf(type);
    }
  }

  std::string_view BytesOf(const AvroType& type) {
    switch (type.kind) {
      case AvroKind::kBoolean:
        return input_.Bytes(1);
      case AvroKind::kFloat:
        return input_.Bytes(sizeof(float));
      case AvroKind::kDouble:
        return input_.Bytes(sizeof(double));
      case AvroKind::kBytes:
      case AvroKind::kString:
        return input_.String();
      default:
        return input_.Bytes(type.size);
    }
  }

  bool Value(const AvroReading& reading, ColumnBuilder& out) {
    const AvroKind kind = reading.stored->kind;
    if (!Count()) return false;
    if (kind == AvroKind::kNull) {
      out.AppendNull();
      return true;
    }
    if (!reading.readable) return false;
    if (kind == AvroKind::kUnion || reading.type.kind == TypeKind::kUnion) {
      const AvroReading& branch =
          reading.children[kind == AvroKind::kUnion ? input_.Index(reading.children.size()) : 0];
      return Value(branch, branch.tag ? out.BeginUnion(*branch.tag) : out);
    }
    if (kind < AvroKind::kArray) return Primitive(reading, out);
    const auto field = [&](const AvroReading& one) {
      return Field(one, one.field ? &out.child(*one.field) : nullptr);
    };
    const auto element = [&] {
      return (kind == AvroKind::kArray || out.child(0).AppendText(input_.String())) &&
             Value(reading.children[0], out.child(reading.type.children.size() - 1));
    };
    const bool fits = kind == AvroKind::kRecord ? std::ranges::all_of(reading.children, field)
                                                : ForEachElement(element);
    out.EndNested();
    return fits;
  }

  bool Primitive(const AvroReading& reading, ColumnBuilder& out) {
    const AvroType& stored = *reading.stored;
    switch (stored.kind) {
      case AvroKind::kBoolean:
        out.AppendBoolean(BytesOf(stored) == "\x01");
        return true;
      case AvroKind::kInt:
      case AvroKind::kLong:
        return Integer(input_.Long(), stored, out);
      case AvroKind::kFloat:
        out.AppendDouble(input_.Fixed<float>());
        return true;
      case AvroKind::kDouble:
        out.AppendDouble(input_.Fixed<double>());
        return true;
      case AvroKind::kEnum:
        return out.AppendText(Symbol(reading));
      default:
        if (stored.text != AvroText::kNone && out.type().kind != TypeKind::kBinary)
          return Text(TextOfAvroBytes(stored, BytesOf(stored)), out);
        return out.type().kind == TypeKind::kDecimal ? Decimal(BytesOf(stored), out)
                                                     : out.AppendText(BytesOf(stored));
    }
  }

  std::string_view Symbol(const AvroReading& reading) {
    const std::string& symbol =
        reading.stored->symbols[input_.Index(reading.stored->symbols.size())];
    const AvroType* const declared = reading.declared;
    const bool replaced = declared != nullptr && !declared->default_symbol.empty() &&
                          std::ranges::count(declared->symbols, symbol) == 0;
    return replaced ? declared->default_symbol : symbol;
  }

  bool Text(const absl::StatusOr<std::string>& text, ColumnBuilder& out) {
    if (text.ok() && out.AppendText(*text)) return true;
    problem_ = text.ok() ? *text + " does not fit " + out.type().ToString()
                         : std::string(MessageOf(text.status()));
    return false;
  }

  static bool Decimal(std::string_view padded, ColumnBuilder& out) {
    const std::string_view bytes = WithoutPadding(padded);
    const auto unscaled = arrow::Decimal128::FromBigEndian(
        reinterpret_cast<const uint8_t*>(bytes.data()), static_cast<int32_t>(bytes.size()));
    return unscaled.ok() && out.AppendDecimal(*unscaled);
  }

  bool Integer(int64_t value, const AvroType& stored, ColumnBuilder& out) const {
    const TypeKind kind = out.type().kind;
    if (kind == TypeKind::kFloat || kind == TypeKind::kDouble) {
      out.AppendDouble(kind == TypeKind::kFloat ? static_cast<float>(value)
                                                : static_cast<double>(value));
      return true;
    }
    if (kind == TypeKind::kString)
      return out.AppendText(TimeOfDayText(value, stored.kind == AvroKind::kInt ? 1000 : 1'000'000));
    if (kind == TypeKind::kTimestamp) {
      int16_t sub = 0;
      if (stored.units_per_second == kNanosInSecond) {
        sub = static_cast<int16_t>((value % 1000 + 1000) % 1000);
        value = FloorDivide(value, 1000);
      }
      if (stored.units_per_second == 1000 && __builtin_mul_overflow(value, 1000, &value))
        return false;
      const std::optional<int64_t> micros = stored.local ? value : time_.Micros(value);
      return micros && out.AppendTime({.us = *micros, .sub = sub});
    }
    if (stored.kind == AvroKind::kInt && !std::in_range<int32_t>(value)) return false;
    const std::optional<int64_t> converted = kind == TypeKind::kDate ? time_.Day(value) : value;
    return converted && out.AppendInteger(*converted);
  }

  AvroInput input_;
  const StoredTime& time_;
  int64_t values_left_;
  std::string problem_;
};

}  // namespace

absl::StatusOr<std::string> TextOfAvroBytes(const AvroType& type, std::string_view bytes) {
  if (type.text == AvroText::kWideDecimal) return TextOfDecimal(bytes, type.scale);
  if (type.text == AvroText::kUuid && bytes.size() == 16) {
    std::string text = AsciiLower(BytesToHex(bytes));
    for (const size_t at : {20, 16, 12, 8}) text.insert(at, 1, '-');
    return text;
  }
  AvroInput input(bytes);
  if (type.text == AvroText::kDuration) {
    const auto months = input.Fixed<uint32_t>();
    const auto days = input.Fixed<uint32_t>();
    const auto millis = input.Fixed<uint32_t>();
    return fmt::format("P{}M{}DT{}.{:03}S", months, days, millis / 1000, millis % 1000);
  }
  const std::string_view unscaled = input.String();
  const int64_t scale = input.Long();
  if (input.ok() && input.remaining() == 0) return TextOfDecimal(unscaled, scale);
  return MakeError(ErrorReason::kValueOutOfRange, "not a valid big-decimal");
}

absl::StatusOr<std::string> TextOfDecimal(std::string_view unscaled, std::optional<int64_t> scale) {
  constexpr int64_t kLargestScale = 16'383;  // as in PostgreSQL
  if (!scale || *scale < -kLargestScale || *scale > kLargestScale)
    return MakeError(ErrorReason::kValueOutOfRange, "a decimal without a valid scale");
  const std::string_view bytes = WithoutPadding(unscaled);
  const auto number = arrow::Decimal256::FromBigEndian(
      reinterpret_cast<const uint8_t*>(bytes.data()), static_cast<int32_t>(bytes.size()));
  if (!number.ok())
    return MakeError(ErrorReason::kValueOutOfRange, "not a decimal of 1 to 76 digits");
  std::string text = number->ToIntegerString();
  if (*scale <= 0) return text == "0" ? text : text.append(-*scale, '0');
  const int64_t sign = text[0] == '-' ? 1 : 0;
  text.insert(sign, std::max<int64_t>(*scale + 1 + sign - std::ssize(text), 0), '0');
  return text.insert(text.size() - *scale, ".");
}

std::string TimeOfDayText(int64_t count, int64_t units_per_second) {
  const int64_t seconds = std::abs(count / units_per_second);
  const int64_t nanos = std::abs(count % units_per_second) * (kNanosInSecond / units_per_second);
  std::string text = fmt::format("{}{:02}:{:02}:{:02}.{:09}",
                                 count < 0 ? "-" : "",
                                 seconds / 3600,
                                 seconds / 60 % 60,
                                 seconds % 60,
                                 nanos);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.pop_back();
  return text;
}

absl::Status DecodeAvroRecords(const std::string& path,
                               const AvroBlock& block,
                               const AvroReading& reading,
                               const StoredTime& time,
                               BatchBuilder& rows) {
  AvroDecoder decoder(block.bytes, time);
  for (int64_t row = 0; row < block.records && decoder.Count(); ++row) {
    for (size_t i = 0; i < reading.children.size(); ++i) {
      const AvroReading& column = reading.children[i];
      if (decoder.Field(column, column.field ? &rows.column(*column.field) : nullptr) ||
          !decoder.input().ok())
        continue;
      const std::string problem =
          decoder.problem().empty() ? "not a valid " + column.type.ToString() : decoder.problem();
      return Annotate(UnstorableValue(AsciiLower(reading.type.field_names[i]), row, problem),
                      Printable(path));
    }
  }
  if (decoder.input().ok() && decoder.input().remaining() == 0) return absl::OkStatus();
  return DamagedFile(path, "the records of a block do not fit its size or the schema");
}

}  // namespace skep::format
