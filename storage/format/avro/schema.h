#pragma once

// Avro schemas and Hive types, mapped as Hive's AvroSerDe maps them.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/model/hive_type.h"

namespace skep::format {

enum class AvroKind {
  kNull,
  kBoolean,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kBytes,
  kString,
  kFixed,
  kEnum,
  kArray,
  kMap,
  kRecord,
  kUnion
};

// The logical types that no column type holds. Their values are read as text.
enum class AvroText { kNone, kTime, kUuid, kDuration, kWideDecimal, kBigDecimal };

// Types refer to each other within their AvroSchema, possibly in a cycle.
struct AvroType {
  struct Field {
    std::string name;
    const AvroType* type = nullptr;
    std::vector<std::string> aliases;
    std::optional<std::string> default_value;  // in the binary encoding
  };

  AvroKind kind = AvroKind::kNull;
  std::string name;  // without its namespace
  std::vector<Field> fields;
  std::vector<const AvroType*> children;  // an array's or map's element; a union's branches
  std::vector<std::string> symbols;
  std::string default_symbol;
  int64_t size = 0;  // of a fixed

  // Of a type that is not nested.
  HiveType plain;
  HiveType logical;                 // `plain` if it has no logical type that Hive can hold
  int64_t units_per_second = 1000;  // as a timestamp
  bool local = false;               // a timestamp that is not shifted to UTC
  AvroText text = AvroText::kNone;
  std::optional<int64_t> scale;  // of a wide decimal

  // A union's branches other than null, or else this type.
  std::vector<const AvroType*> Alternatives() const;
};

struct AvroSchema {
  std::string json;
  std::vector<std::unique_ptr<AvroType>> types;
  const AvroType* root = nullptr;  // a record
};

// Limits on a schema, with its named types expanded.
inline constexpr int kMaxAvroDepth = 128;
inline constexpr int kMaxAvroNodes = 1 << 16;

// `path` is for messages. Errors: kCorruptFile; kNotSupported unless it is a record.
absl::StatusOr<AvroSchema> ParseAvroSchema(const std::string& path, const std::string& json);

// The columns of a table that is defined by the schema. Errors: kNotSupported if it is recursive.
absl::StatusOr<std::vector<Column>> ColumnsOfAvroSchema(const AvroSchema& schema);

HiveType StructOfColumns(const std::vector<Column>& columns);

// Every value is the union ["null", T]. The columns must not contain unions or maps with keys other
// than strings.
std::string FormatAvroSchema(const std::vector<Column>& columns);

}  // namespace skep::format
