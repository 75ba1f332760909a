#pragma once

#include <memory>

#include "storage/format/data_format.h"

namespace skep::format {

// ORC files without the ACID columns. Errors: kInvalidRequest for a bad `orc.*` property.
absl::StatusOr<std::unique_ptr<DataFormat>> MakeOrcFormat(fs::FileSystem& fs,
                                                          const Properties& properties,
                                                          uint64_t write_memory);

}  // namespace skep::format
