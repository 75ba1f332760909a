#include "storage/model/hive/field_names.h"

#include <algorithm>

#include "storage/base/text.h"

namespace skep {
namespace {

void Respell(const HiveType& model, bool only_lower_case, HiveType* type) {
  if (type->kind != model.kind) return;
  const bool by_position = SameFieldNames(type->field_names, model.field_names);
  for (size_t i = 0; i < type->children.size(); ++i) {
    std::optional<size_t> match = i;
    if (!by_position && type->kind == TypeKind::kStruct) {
      match = FindFieldName(model.field_names, type->field_names[i]);
    }
    if (!match || *match >= model.children.size()) continue;
    if (type->kind == TypeKind::kStruct) {
      std::string& name = type->field_names[i];
      if (!only_lower_case || name == AsciiLower(name)) name = model.field_names[*match];
    }
    Respell(model.children[*match], only_lower_case, &type->children[i]);
  }
}

}  // namespace

std::optional<size_t> FindFieldName(const std::vector<std::string>& names, std::string_view name) {
  auto found = std::ranges::find(names, name);
  if (found == names.end()) {
    found = std::ranges::find_if(
        names, [name](const std::string& other) { return AsciiEqualsIgnoreCase(other, name); });
  }
  if (found == names.end()) return std::nullopt;
  return found - names.begin();
}

bool SameFieldNames(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  return std::ranges::equal(a, b, AsciiEqualsIgnoreCase);
}

bool SameTypeIgnoreCase(const HiveType& a, const HiveType& b) {
  return a.kind == b.kind && a.length == b.length && a.precision == b.precision &&
         a.scale == b.scale && SameFieldNames(a.field_names, b.field_names) &&
         std::ranges::equal(a.children, b.children, SameTypeIgnoreCase);
}

HiveType SpelledLike(HiveType type, const HiveType& model) {
  Respell(model, /*only_lower_case=*/false, &type);
  return type;
}

HiveType WithCapitalsOf(HiveType type, const HiveType& model) {
  Respell(model, /*only_lower_case=*/true, &type);
  return type;
}

}  // namespace skep
