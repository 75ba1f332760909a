#pragma once

#include <map>
#include <string>

#include "storage/model/file_record.h"
#include "storage/model/id_set.h"
#include "storage/model/ids.h"

namespace skep::state {

// What the store knows of the files of a dropped table.
struct DroppedContents {
  WriteId next_write_id;
  IdSet aborted;
  std::map<std::string, FileRecord> records;  // by partition; the empty name is always there
};

}  // namespace skep::state
