#pragma once

// Recognizes the first ACID layout, that of Hive 0.13 to 2.3 (RW-3). There an update keeps its row
// id, and lies in an ordinary delta, as does a delete. All files here must have their tails.

#include <cstdint>
#include <map>

#include <absl/status/statusor.h>

#include "storage/table/sources.h"

namespace skep::table {

// Whether Hive 2 or an older one wrote the file. Trino reads no such file, whatever is in it.
absl::StatusOr<bool> IsFileOfHive2(fs::FileSystem& fs, const SourceFile& file);

// Whether a reader of today's layout would misread a partition with this file. Sets the file's
// `has_changes`. Errors: those of a SourceReader.
absl::StatusOr<bool> ShowsFirstLayout(fs::FileSystem& fs, SourceFile& file, bool beside_originals);

// Marks a file of such a partition, and gives the rows of an original the ids that Hive 2 uses.
void UseFirstLayout(SourceFile& file);

// Does that for all files of a partition, if one of them shows the layout.
absl::Status RecognizeFirstLayout(fs::FileSystem& fs,
                                  bool has_originals,
                                  std::map<int32_t, BucketSources>& buckets);

}  // namespace skep::table
