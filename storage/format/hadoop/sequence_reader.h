#pragma once

#include <memory>
#include <vector>

#include "storage/format/data_format.h"
#include "storage/format/hadoop/hadoop_file.h"

namespace skep::format {

// Each value of the file is read like a line of a text table with these properties. Errors:
// kNotSupported for values that are not Text or BytesWritable, and as MakeLineCodec.
absl::StatusOr<std::unique_ptr<RowReader>> OpenSequenceReader(HadoopFile file,
                                                              const std::vector<Column>& columns,
                                                              const Properties& properties);

}  // namespace skep::format
