#pragma once

#include <vector>

#include <absl/status/status.h>

#include "storage/format/data_format.h"
#include "storage/model/table.h"

namespace skep::table {

// Returns the error that writing `rows` in this format would give, without creating a file. It
// finds a bad value while its row can still be named, if the rows are written later.
absl::Status TrialWrite(FileFormat format,
                        const Properties& properties,
                        const std::vector<Column>& columns,
                        const format::BatchPtr& rows);

}  // namespace skep::table
