#pragma once

#include <memory>

#include "storage/format/data_format.h"

namespace skep::format {

// Files with one row per line: delimited text, or CSV or JSON if `serialization.lib` says so.
std::unique_ptr<DataFormat> MakeLineFormat(fs::FileSystem& fs, const Properties& properties);

}  // namespace skep::format
