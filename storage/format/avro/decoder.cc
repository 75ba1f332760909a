#include <algorithm>

#include <arrow/util/decimal.h>

#include "storage/format/avro/binary.h"
#include "storage/format/avro/records.h"
#include "storage/format/file_errors.h"

namespace skep::format {
namespace {

// Functions that return bool return false for a value that does not fit. Damage shows in the input.
class AvroDecoder {
 public:
  AvroDecoder(std::string_view bytes, const StoredTime& time)
      : input_(bytes), time_(time), values_left_((1 << 22) + 256 * std::ssize(bytes)) {}

  const AvroInput& input() const { return input_; }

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
        out.AppendDouble(input_.Floating<float>());
        return true;
      case AvroKind::kDouble:
        out.AppendDouble(input_.Floating<double>());
        return true;
      case AvroKind::kEnum:
        return out.AppendText(Symbol(reading));
      default:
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

  static bool Decimal(std::string_view bytes, ColumnBuilder& out) {
    constexpr size_t kWidth = 16;
    while (bytes.size() > kWidth && bytes[0] == ((bytes[1] & 0x80) != 0 ? '\xff' : '\0'))
      bytes.remove_prefix(1);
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
    if (kind == TypeKind::kTimestamp) {
      if (__builtin_mul_overflow(value, stored.micros_per_unit, &value)) return false;
      const std::optional<int64_t> micros = stored.local ? value : time_.Micros(value);
      return micros && out.AppendTime({.us = *micros});
    }
    if (stored.kind == AvroKind::kInt && !std::in_range<int32_t>(value)) return false;
    const std::optional<int64_t> converted = kind == TypeKind::kDate ? time_.Day(value) : value;
    return converted && out.AppendInteger(*converted);
  }

  AvroInput input_;
  const StoredTime& time_;
  int64_t values_left_;
};

}  // namespace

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
      return Annotate(UnstorableValue(AsciiLower(reading.type.field_names[i]),
                                      row,
                                      "not a valid " + column.type.ToString()),
                      Printable(path));
    }
  }
  if (decoder.input().ok() && decoder.input().remaining() == 0) return absl::OkStatus();
  return DamagedFile(path, "the records of a block do not fit its size or the schema");
}

}  // namespace skep::format
