#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>
#include <arrow/type_fwd.h>

#include "storage/model/hive_type.h"

namespace skep::format {

inline bool IsPrimitive(const HiveType& type) { return type.kind < TypeKind::kList; }
inline bool IsCharacterType(const HiveType& type) {
  return type.kind == TypeKind::kString || type.kind == TypeKind::kChar ||
         type.kind == TypeKind::kVarchar;
}
// Errors: kNotSupported naming the first column that has one of `kinds` at any depth.
absl::Status RefuseColumnKinds(const std::vector<Column>& columns,
                               std::initializer_list<TypeKind> kinds,
                               std::string_view format_name);

// A value for an error message: in double quotes, printable, and cut if it is long.
std::string QuotedValue(std::string_view text);

// As Java prints them: "100.0", "1.0E10".
void AppendFloatingText(float value, std::string* out);
void AppendFloatingText(double value, std::string* out);

// Appends a primitive, non-null value as Hive's CAST(… AS STRING) prints it.
void AppendValueText(const arrow::Array& array,
                     int64_t index,
                     const HiveType& type,
                     std::string* out);

}  // namespace skep::format
