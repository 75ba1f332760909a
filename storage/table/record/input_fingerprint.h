#pragma once

#include <cstdint>

#include "storage/model/file_record.h"

namespace skep::table {

// A positive checksum of the names and sizes of a compaction's input files. Empty files and
// directories do not count. It is recorded as the size of the output's entry "NAME/", so that the
// inputs are recognized if they come back from the trash in the output's place.
int64_t InputFingerprint(const FileSizes& inputs);

// Added to the fingerprint of a rebalance. Its inputs have other row ids, so the record must
// change before anything is deleted from them: they take its place only when accepted.
inline constexpr int64_t kRebalanceFingerprint = int64_t{1} << 33;

}  // namespace skep::table
