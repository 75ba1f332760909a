#pragma once

// The Java classes of Hive's expressions. A Kryo stream has neither the names nor the lengths of
// fields, so an object of any other class cannot even be skipped.

#include <cstdint>
#include <span>
#include <string_view>

namespace skep::thrift::filter {

struct JavaClass;

// Primitives are never null or shared, so they alone have no reference marker.
enum class JavaLayout {
  kBoolean,
  kByte,
  kShort,
  kVarint,
  kFloat,
  kDouble,  // the last primitive
  kString,
  kEnum,
  kLocalDate,
  kLocalDateTime,
  kList,
  kFields,
};

struct JavaField {
  std::string_view name;
  // The stream names the class of a value only if the field's type is not final.
  const JavaClass* final_class = nullptr;
  const JavaClass* final_element_class = nullptr;
};

struct JavaClass {
  std::string_view package;
  std::string_view name;
  JavaLayout layout = JavaLayout::kFields;
  // Those that are not transient, including inherited ones, ordered by name as in the stream.
  std::span<const JavaField> fields;
};

inline constexpr JavaClass kJavaNull = {"", "null", JavaLayout::kFields, {}};
inline constexpr JavaClass kJavaBoolean = {"", "Boolean", JavaLayout::kBoolean, {}};
inline constexpr JavaClass kJavaByte = {"", "Byte", JavaLayout::kByte, {}};
inline constexpr JavaClass kJavaShort = {"", "Short", JavaLayout::kShort, {}};
inline constexpr JavaClass kJavaInteger = {"", "Integer", JavaLayout::kVarint, {}};
inline constexpr JavaClass kJavaLong = {"", "Long", JavaLayout::kVarint, {}};
inline constexpr JavaClass kJavaFloat = {"", "Float", JavaLayout::kFloat, {}};
inline constexpr JavaClass kJavaDouble = {"", "Double", JavaLayout::kDouble, {}};
inline constexpr JavaClass kJavaString = {"", "String", JavaLayout::kString, {}};
inline constexpr JavaClass kJavaEnum = {"", "Enum", JavaLayout::kEnum, {}};
inline constexpr JavaClass kJavaDate = {"", "LocalDate", JavaLayout::kLocalDate, {}};
inline constexpr JavaClass kJavaTime = {"", "LocalTime", JavaLayout::kFields, {}};
inline constexpr JavaClass kJavaDateTime = {"", "LocalDateTime", JavaLayout::kLocalDateTime, {}};

// Both return a null pointer for an unknown class.
const JavaClass* FindRegisteredClass(uint64_t id);
const JavaClass* FindNamedClass(std::string_view name_with_package);

}  // namespace skep::thrift::filter
