#pragma once

#include <vector>

#include <absl/status/status.h>

#include "client/metastore/cutover.h"

namespace skep::client {

// Warns of each view that stops working, in Hive or in Skep, once `promoted` have moved. Those are
// the tables and views of one database.
absl::Status WarnOfBrokenViews(Cutover& cutover, const std::vector<TableInfo>& promoted);

}  // namespace skep::client
