#pragma once

#include <string>
#include <vector>

#include <absl/status/status.h>

#include "storage/model/names.h"

namespace skep::state {

// Something about one table that an operator should see to.
struct TableConcern {
  enum class Kind {
    kDamaged,
    kHeldRetention,  // `detail` is the period
    kErasureOfExternal,
    kErasureWithoutCleanup,  // `detail` is NO_CLEANUP, as the table spells it
    kLeftoverFiles,          // `detail` is the directory of the dropped partition
  };
  Kind kind;
  TableName table;
  std::string detail = {};
  std::string partition = {};              // with kDamaged and kLeftoverFiles
  absl::Status damage = {};                // with kDamaged
  std::vector<std::string> replicas = {};  // their servers, with kDamaged
};

}  // namespace skep::state
