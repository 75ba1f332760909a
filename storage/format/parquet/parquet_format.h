#pragma once

#include <memory>

#include "storage/format/data_format.h"

namespace skep::format {

// Errors: kInvalidRequest for a bad `parquet.compression`.
absl::StatusOr<std::unique_ptr<DataFormat>> MakeParquetFormat(fs::FileSystem& fs,
                                                              const Properties& properties);

}  // namespace skep::format
