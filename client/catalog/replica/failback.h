#pragma once

// Going back to the first site after a promotion on the second.
//
//   1. The first site's tables are renamed into another database. Nothing is deleted.
//   2. The promoted tables are replicated to it, with the files that it has already.
//   3. They become read-only replicas of those copies, and one more round brings their last writes.
//   4. The copies are promoted.
//
// At no time can a table be written on both sites, and each step can be repeated after a kill.

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/catalog/replica/replication.h"

namespace skep::client {

struct FailbackPlan {
  // A table or view of the first site.
  struct Former {
    TableInfo table;
    TableName aside;  // its name afterwards
    // The commits that the second site lacks, or may have lost. Unset if no promoted table says
    // which it has.
    std::optional<IdSet> own_write_ids = {};
    TableId successor = {};  // on the second site
  };
  uint64_t first_store = 0;
  uint64_t second_store = 0;
  std::vector<Former> former = {};
  std::set<std::string> warnings = {};  // of what does not follow the tables
};

// Changes nothing. Errors: kOperationNotAllowed unless `second` has the promoted tables.
absl::StatusOr<FailbackPlan> PlanFailback(Session& second,
                                          Session& first,
                                          const TableChoice& tables);

struct FailbackResult {
  FailbackPlan plan;  // as of the end of step 1, until which the first site could be written
  std::vector<TableInfo> tables;  // as they were before step 4
  int64_t copied_files = 0;
  int64_t copied_bytes = 0;
};
absl::StatusOr<FailbackResult> FailBack(Session& second,
                                        Session& first,
                                        fs::FileSystem& fs,
                                        const FailbackPlan& plan,
                                        ReplicationOptions options);

}  // namespace skep::client
