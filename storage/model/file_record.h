#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "storage/model/id_set.h"

namespace skep {

// Sizes of data files, by path relative to a table or partition directory. Empty files are left
// out, and a base or delta without any other is the single entry "NAME/" of size 0. The size of a
// file in a stream's batch is the length that has been flushed. A compaction's output has an entry
// "NAME/" too, whose size is a checksum of its inputs.
using FileSizes = std::map<std::string, int64_t>;

// The files that the server knows one partition, or one unpartitioned table, to have. It includes
// replaced files until they are cleaned.
struct FileRecord {
  std::string partition;
  FileSizes files;
  // Committed write ids whose files the server has not seen yet. 0 stands for original files.
  IdSet unrecorded;
};

}  // namespace skep
