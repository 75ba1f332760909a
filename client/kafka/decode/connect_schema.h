#pragma once

// The schemas of Kafka Connect, with the logical types that Connect and Debezium give names to.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/format/avro/schema.h"
#include "storage/format/text/json_value.h"
#include "storage/model/hive_type.h"

namespace skep::kafka {

struct ConnectSchema {
  enum class Logical {
    kNone,
    kDate,             // days since 1970, or text
    kTimestamp,        // units since 1970, or text
    kTimeOfDay,        // units since midnight
    kDecimal,          // the unscaled value in big-endian bytes, or a number
    kVariableDecimal,  // a struct of `scale` and such a `value`
    kHex,              // bytes as text
    kAvroText,         // bytes of the type `avro`
  };

  TypeKind kind = TypeKind::kString;  // as it is written
  Logical logical = Logical::kNone;
  int64_t units_per_second = 1;
  int64_t precision = 0;  // 0: not known
  std::optional<int64_t> scale = std::nullopt;
  std::string field = {};                    // if the parent is a struct
  std::vector<ConnectSchema> children = {};  // as in HiveType
  const format::AvroType* avro = nullptr;

  // Sets `logical` and the unit. A name that is not known changes nothing.
  void SetLogicalName(std::string_view name);
  // Null if there is none. `likely` is tried first.
  const ConnectSchema* FindField(std::string_view name, size_t likely = 0) const;
  // The type of a new column, which holds the values without loss.
  HiveType ColumnType() const;
};

using Logical = ConnectSchema::Logical;

// From the member `schema` that Connect's JsonConverter writes; nullopt if it is something else.
std::optional<ConnectSchema> ParseConnectSchema(const format::JsonValue& json);

// From a word of --encoded-as, such as "micros" or "scale2".
std::optional<ConnectSchema> ParseEncoding(std::string_view word);
inline constexpr char kEncodingWords[] =
    "days, seconds, millis, micros, nanos, scaleN, base64, hex or text";

}  // namespace skep::kafka
