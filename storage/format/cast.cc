#include "storage/format/cast.h"

#include <limits>
#include <utility>

#include <arrow/array.h>
#include <arrow/array/util.h>
#include <fmt/format.h>

#include "storage/format/retype.h"
#include "storage/format/value_text.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"
#include "storage/model/hive/field_names.h"

namespace skep::format {
namespace {

// Integers share a rank because Parquet and Avro store the small ones as int.
int NumericRank(TypeKind kind) {
  switch (kind) {
    case TypeKind::kTinyint:
    case TypeKind::kSmallint:
    case TypeKind::kInt:
    case TypeKind::kBigint:
      return 1;
    case TypeKind::kDecimal:
      return 2;
    case TypeKind::kFloat:
      return 3;
    case TypeKind::kDouble:
      return 4;
    default:
      return 0;
  }
}

bool IsTimestampKind(TypeKind kind) {
  return kind == TypeKind::kTimestamp || kind == TypeKind::kTimestampLocalTz;
}

bool IsWidening(const HiveType& from, const HiveType& to) {
  if (from.kind == to.kind) return true;
  if (IsCharacterType(to)) return from.kind != TypeKind::kBoolean;
  if (to.kind == TypeKind::kBinary) return IsCharacterType(from);
  if (IsTimestampKind(to.kind)) return from.kind == TypeKind::kDate || IsTimestampKind(from.kind);
  return NumericRank(from.kind) > 0 && NumericRank(from.kind) <= NumericRank(to.kind);
}

// Before the decimal point.
int DigitsOf(const HiveType& type) {
  constexpr int kOfIntegers[] = {3, 5, 10, 19};
  if (type.kind == TypeKind::kDecimal) return type.precision - type.scale;
  return kOfIntegers[static_cast<int>(type.kind) - static_cast<int>(TypeKind::kTinyint)];
}

bool HoldsAllPrimitives(const HiveType& from, const HiveType& to) {
  if (!IsWidening(from, to)) return false;
  if (to.kind == TypeKind::kChar || to.kind == TypeKind::kVarchar) {
    return from.length > 0 && from.length <= to.length;
  }
  if (NumericRank(to.kind) == 0 || NumericRank(from.kind) > NumericRank(TypeKind::kDecimal))
    return true;
  if (to.kind == TypeKind::kFloat)
    return DigitsOf(from) + from.scale <= std::numeric_limits<float>::digits10;
  if (to.kind == TypeKind::kDouble)
    return DigitsOf(from) + from.scale <= std::numeric_limits<double>::digits10;
  return DigitsOf(from) <= DigitsOf(to) && from.scale <= to.scale;
}

// The child of `to` that takes child `source` of `from`; past the last one if there is none.
size_t TargetOf(const HiveType& from, size_t source, const HiveType& to) {
  if (SameFieldNames(from.field_names, to.field_names)) return source;
  return FindFieldName(to.field_names, from.field_names[source]).value_or(to.children.size());
}

}  // namespace

bool HoldsAllValues(const HiveType& from, const HiveType& to) {
  if (IsPrimitive(from) && IsPrimitive(to)) return HoldsAllPrimitives(from, to);
  if (from.kind != to.kind) return false;
  for (size_t source = 0; source < from.children.size(); ++source) {
    const size_t target = TargetOf(from, source, to);
    if (target >= to.children.size()) return false;
    if (!HoldsAllValues(from.children[source], to.children[target])) return false;
  }
  return true;
}

std::optional<Cast> Cast::Make(const HiveType& from, const HiveType& to, CastRule rule) {
  Cast cast;
  cast.rule_ = rule;
  cast.from_ = from;
  cast.to_ = to;
  if (IsPrimitive(from) && IsPrimitive(to)) {
    const bool numbers = NumericRank(from.kind) > 0 && NumericRank(to.kind) > 0;
    const bool allowed = rule == CastRule::kAny || IsWidening(from, to) ||
                         (rule == CastRule::kAsHive && (numbers || IsCharacterType(to)));
    return allowed ? std::optional(cast) : std::nullopt;
  }
  if (from.kind != to.kind) return std::nullopt;
  cast.children_.resize(to.children.size());
  for (size_t source = 0; source < from.children.size(); ++source) {
    const size_t target = TargetOf(from, source, to);
    if (target >= to.children.size() && to.kind == TypeKind::kStruct &&
        rule >= CastRule::kProjecting)
      continue;
    if (target >= to.children.size() || cast.children_[target].source_field_ >= 0) {
      return std::nullopt;
    }
    std::optional<Cast> child = Make(from.children[source], to.children[target], rule);
    if (!child) return std::nullopt;
    child->source_field_ = static_cast<int>(source);
    cast.children_[target] = *std::move(child);
  }
  return cast;
}

void Cast::AppendAsHive(const arrow::Array& array,
                        int64_t row,
                        ColumnBuilder& out,
                        std::string* text) const {
  text->clear();
  if (from_.kind == TypeKind::kFloat && NumericRank(to_.kind) > 0) {
    AppendFloatingText(double{static_cast<const arrow::FloatArray&>(array).Value(row)}, text);
  } else {
    AppendValueText(array, row, from_, text);
  }
  const bool may_shorten = to_.kind == TypeKind::kDecimal || IsCharacterType(to_);
  if (!out.AppendText(*text, may_shorten ? Strictness::kAsHive : Strictness::kExact))
    out.AppendNull();
}

bool Cast::AppendFields(const arrow::StructArray& array,
                        int64_t row,
                        ColumnBuilder& out,
                        std::string* text) const {
  if (to_.kind == TypeKind::kUnion) {
    const int tag = array.field(0)->data()->GetValues<uint8_t>(1)[row];
    return children_[tag].Append(*array.field(tag + 1), row, out.BeginUnion(tag), text);
  }
  for (size_t i = 0; i < children_.size(); ++i) {
    const Cast& child = children_[i];
    if (child.source_field_ < 0) {
      out.child(i).AppendNull();
    } else if (!child.Append(*array.field(child.source_field_), row, out.child(i), text)) {
      return false;
    }
  }
  out.EndNested();
  return true;
}

bool Cast::Append(const arrow::Array& array,
                  int64_t row,
                  ColumnBuilder& out,
                  std::string* text) const {
  if (array.IsNull(row)) {
    out.AppendNull();
    return true;
  }
  if (IsPrimitive(to_) && rule_ == CastRule::kAsHive) {
    AppendAsHive(array, row, out, text);
    return true;
  }
  if (IsPrimitive(to_)) {
    // Going through text also gives ORC's result for float to double: 0.1f becomes 0.1.
    text->clear();
    AppendValueText(array, row, from_, text);
    return out.AppendText(*text);
  }
  if (to_.kind == TypeKind::kStruct || to_.kind == TypeKind::kUnion) {
    return AppendFields(static_cast<const arrow::StructArray&>(array), row, out, text);
  }
  const auto& list = static_cast<const arrow::ListArray&>(array);
  for (size_t part = 0; part < children_.size(); ++part) {
    const arrow::Array& values =
        to_.kind == TypeKind::kList
            ? *list.values()
            : *static_cast<const arrow::StructArray&>(*list.values()).field(static_cast<int>(part));
    for (int64_t i = list.value_offset(row); i < list.value_offset(row + 1); ++i) {
      if (!children_[part].Append(values, i, out.child(part), text)) return false;
      if (to_.kind == TypeKind::kMap && out.child(0).has_nulls()) return false;
    }
  }
  out.EndNested();
  return true;
}

absl::StatusOr<std::shared_ptr<arrow::Array>> Cast::Apply(
    const std::shared_ptr<arrow::Array>& array) const {
  if (from_ == to_) return array;
  if (SameTypeIgnoreCase(from_, to_)) {
    return arrow::MakeArray(Retype(*array->data(), ArrowTypeOf(to_)));
  }
  ColumnBuilder builder(to_);
  std::string text;
  for (int64_t row = 0; row < array->length(); ++row) {
    if (Append(*array, row, builder, &text)) continue;
    return MakeError(ErrorReason::kValueOutOfRange,
                     fmt::format("{} does not fit {}", QuotedValue(text), to_.ToString()),
                     {{"row", std::to_string(row)}});
  }
  return builder.Finish();
}

}  // namespace skep::format
