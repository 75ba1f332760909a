#include "storage/format/value_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <string_view>

#include <arrow/array.h>
#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"
#include "storage/model/quote.h"

namespace skep::format {
namespace {

template <class T>
void AppendJavaFloating(T value, std::string* out) {
  if (!std::isfinite(value)) {
    *out += std::isnan(value) ? "NaN" : value > 0 ? "Infinity" : "-Infinity";
    return;
  }
  const bool plain = value == 0 || (std::abs(value) >= 1e-3 && std::abs(value) < 1e7);
  std::array<char, 48> buffer{};
  const char* end = std::to_chars(buffer.data(),
                                  buffer.data() + buffer.size(),
                                  value,
                                  plain ? std::chars_format::fixed : std::chars_format::scientific)
                        .ptr;
  std::string_view text(buffer.data(), end);
  const std::string_view mantissa = text.substr(0, text.find('e'));
  *out += mantissa;
  if (mantissa.find('.') == std::string_view::npos) *out += ".0";
  if (plain) return;
  text.remove_prefix(mantissa.size() + 1);
  *out += text.starts_with('-') ? "E-" : "E";
  *out += text.substr(text.find_first_not_of("+-0"));
}

bool ContainsKind(const HiveType& type, TypeKind kind) {
  return type.kind == kind || std::ranges::any_of(type.children, [kind](const HiveType& child) {
           return ContainsKind(child, kind);
         });
}

}  // namespace

absl::Status RefuseColumnKinds(const std::vector<Column>& columns,
                               std::initializer_list<TypeKind> kinds,
                               std::string_view format_name) {
  for (const Column& column : columns) {
    for (const TypeKind kind : kinds) {
      if (!ContainsKind(column.type, kind)) continue;
      return MakeError(ErrorReason::kNotSupported,
                       fmt::format("column `{}`: {} tables do not support {}; use ORC",
                                   column.name,
                                   format_name,
                                   column.type.ToString()),
                       {{"column", column.name}, {"what", "column type"}});
    }
  }
  return absl::OkStatus();
}

void AppendFloatingText(float value, std::string* out) { AppendJavaFloating(value, out); }
void AppendFloatingText(double value, std::string* out) { AppendJavaFloating(value, out); }

std::string QuotedValue(std::string_view text) { return '"' + Quoted(text, 60) + '"'; }

void AppendValueText(const arrow::Array& array,
                     int64_t index,
                     const HiveType& type,
                     std::string* out) {
  if (IsCharacterType(type) || type.kind == TypeKind::kBinary) {
    const std::string_view text = static_cast<const arrow::BinaryArray&>(array).GetView(index);
    *out += type.kind == TypeKind::kChar ? text.substr(0, text.find_last_not_of(' ') + 1) : text;
  } else if (type.kind == TypeKind::kFloat) {
    AppendJavaFloating(static_cast<const arrow::FloatArray&>(array).Value(index), out);
  } else if (type.kind == TypeKind::kDouble) {
    AppendJavaFloating(static_cast<const arrow::DoubleArray&>(array).Value(index), out);
  } else {
    const size_t start = out->size();
    AppendJson(array, index, type, out);
    if ((*out)[start] != '"') return;
    out->pop_back();
    out->erase(start, 1);
  }
}

}  // namespace skep::format
