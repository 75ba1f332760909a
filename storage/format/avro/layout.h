#pragma once

// libavro allocates and loops as the lengths and counts in a block say, before it looks at the
// block's size. So they are checked first.

#include <avro.h>

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace skep::format {

// How the values of a schema are encoded.
struct AvroLayout {
  avro_type_t type = AVRO_NULL;
  int64_t size = 0;  // the bytes of a value of fixed width, or the symbols of an enum
  std::vector<AvroLayout> children;

  // nullopt if the schema is recursive or too large, or has a `fixed` of an impossible size.
  static std::optional<AvroLayout> Of(avro_schema_t schema);

  // Whether `bytes` are exactly `count` values. Records and elements that take no bytes are
  // limited to about a million.
  bool Matches(std::string_view bytes, int64_t count) const;
};

}  // namespace skep::format
