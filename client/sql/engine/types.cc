#include "client/sql/engine/types.h"

#include <vector>

#include <absl/strings/str_replace.h>

#include "storage/base/text.h"

namespace skep::sql {

std::optional<WallTime> ToWallTime(Int128 nanoseconds) {
  const Int128 us = FloorDivide(nanoseconds, 1000);
  if (us < kMinWallMicros || us > kMaxWallMicros) return std::nullopt;
  return WallTime{static_cast<int64_t>(us), static_cast<int16_t>(nanoseconds - us * 1000)};
}

std::string TypeSql(const HiveType& type) {
  std::vector<std::string> members;
  for (size_t i = 0; i < type.children.size(); ++i) {
    const bool named = type.kind == TypeKind::kStruct;
    members.push_back((named ? IdentifierSql(type.field_names[i]) + " " : "") +
                      TypeSql(type.children[i]));
  }
  switch (type.kind) {
    case TypeKind::kString:
    case TypeKind::kChar:
    case TypeKind::kVarchar:
      return "VARCHAR";
    case TypeKind::kTimestamp:
    case TypeKind::kTimestampLocalTz:
      return "HUGEINT";
    case TypeKind::kList:
      return members[0] + "[]";
    case TypeKind::kMap:
      return "MAP(" + JoinText(members, ", ") + ")";
    case TypeKind::kStruct:
      return "STRUCT(" + JoinText(members, ", ") + ")";
    case TypeKind::kUnion:
      return TypeSql(UnionAsStruct(type));
    default:
      return type.ToString();
  }
}

std::string IdentifierSql(std::string_view name) {
  return '"' + absl::StrReplaceAll(std::string(name), {{"\"", "\"\""}}) + '"';
}

std::string StringSql(std::string_view text) {
  const std::string nul(1, '\0');
  return "('" + absl::StrReplaceAll(std::string(text), {{"'", "''"}, {nul, "' || chr(0) || '"}}) +
         "')";
}

}  // namespace skep::sql
