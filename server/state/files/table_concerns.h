#pragma once

#include <string>
#include <vector>

#include "storage/model/names.h"

namespace skep::state {

// Something about one table that an operator should see to.
struct TableConcern {
  enum class Kind {
    kDamaged,        // `detail` is a partition's problem
    kHeldRetention,  // `detail` is the period
    kErasureOfExternal,
    kErasureWithoutCleanup,
    kLeftoverFiles,  // `detail` is the directory of a dropped partition
  };
  Kind kind;
  TableName table;
  std::string detail = {};
  std::vector<std::string> replicas = {};  // their servers, with kDamaged
};

}  // namespace skep::state
