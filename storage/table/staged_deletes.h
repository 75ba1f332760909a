#pragma once

#include <string>

#include <absl/status/status.h>

#include "storage/table/writer.h"

namespace skep::table {

// Deletes the rows that an ORC file names by its columns `partition`, `write_id`, `bucket` and
// `row`. Errors: those of ReadWholeFile and StatementWriter::Delete.
absl::Status ApplyStagedDeletes(fs::FileSystem& fs,
                                const std::string& path,
                                StatementWriter& writer);

}  // namespace skep::table
