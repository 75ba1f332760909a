#pragma once

// How people call the parts of an ORC file.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "storage/format/orc/read/stripe.h"
#include "storage/format/orc/tail.h"

namespace skep::orc {

// "row_index", "data", …; "kind 9" for one that is unknown here.
std::string StreamKindName(StreamKind kind);
// "direct_v2", …
std::string_view EncodingName(EncodingKind kind);
// "ORC Java", "Skep", …; "writer 77" for a code that nobody is known to use.
std::string WriterName(uint32_t writer);
// "proleptic", "hybrid"; "not stated".
std::string_view CalendarName(Calendar calendar);
// "bigint", "char(3)"; of what has children the kind alone: "struct", "array".
std::string TypeName(const TypeNode& node);
// By column id: "row.address.city", "tags.element", "names.key", "names.value", "choice.1"; the
// root is "" and its fields have their names.
std::vector<std::string> ColumnPaths(const std::vector<TypeNode>& types);

}  // namespace skep::orc
