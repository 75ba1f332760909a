#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include <absl/status/status.h>

#include "storage/format/orc/tail.h"

namespace skep::orc {

// The attributes of a column other than the root. `index` counts the table's columns and their
// parts in preorder from 0; it is -1 to -6 for the columns that an ACID file has beside them.
using AttributesOf = std::function<std::map<std::string, std::string>(int32_t index)>;

// Copies a file, and changes only its footer: the fields of `row` become columns of the root, CHAR
// and VARCHAR become STRING, and all columns get attributes. No column id moves, so `row` itself
// stays as a boolean without values, which must not be read. Does not close `out`.
absl::Status CopyAsPlainFile(const fs::RandomAccessFile& file,
                             const Tail& tail,
                             const AttributesOf& attributes,
                             fs::WritableFile& out);

}  // namespace skep::orc
