#pragma once

#include <cstdint>

#include "storage/model/file_record.h"

namespace skep::table {

// A positive checksum of the names and sizes of a compaction's input files. Empty files and
// directories do not count. It is recorded as the size of the output's entry "NAME/", so that the
// inputs are recognized if they come back from the trash in the output's place.
int64_t InputFingerprint(const FileSizes& inputs);

}  // namespace skep::table
