#pragma once

#include <memory>
#include <vector>

#include "storage/format/data_format.h"
#include "storage/format/hadoop/hadoop_file.h"

namespace skep::format {

// Columns match by position, and those that the file lacks are null. The SerDe among `properties`
// decides whether cells are text or binary. Errors: kCorruptFile, kNotSupported, and
// kInvalidRequest for a bad property value.
absl::StatusOr<std::unique_ptr<RowReader>> OpenRcReader(HadoopFile file,
                                                        const std::vector<Column>& columns,
                                                        const Properties& properties);

}  // namespace skep::format
