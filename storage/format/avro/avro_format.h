#pragma once

#include <memory>

#include "storage/format/data_format.h"

namespace skep::format {

std::unique_ptr<DataFormat> MakeAvroFormat(fs::FileSystem& fs, const Properties& properties);

}  // namespace skep::format
