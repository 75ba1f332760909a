#pragma once

#include <memory>

#include "storage/format/data_format.h"

namespace skep::format {

// SequenceFile or RCFile, as HadoopFormatOf finds in `properties`. It reads, but neither writes
// nor merges.
std::unique_ptr<DataFormat> MakeHadoopFormat(fs::FileSystem& fs, const Properties& properties);

}  // namespace skep::format
