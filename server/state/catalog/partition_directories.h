#pragma once

// Maps the partition names of a commit, spelled as the client chose, to directories.

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/status.h>

#include "server/state/catalog/registry.h"
#include "server/state/transactions/conflicts.h"

namespace skep::state {

// Confined to the loop thread. `registry` must outlive it.
class PartitionDirectories {
 public:
  explicit PartitionDirectories(const Registry& registry) : registry_(registry) {}

  // Records that `directory` holds files. Errors: kOperationNotAllowed if its partition already has
  // another directory, since readers would miss these files.
  absl::Status Use(TableId table, const std::string& directory);

  // The partition's registered directory, else the one in use, else its normalized name.
  std::string Of(const Write& write) const;
  std::set<Write> Of(std::set<Write> writes) const;

  // One check for each partition of `writes` that is in `added` or has another directory name.
  std::vector<PartitionCheck> Checks(const std::set<Write>& writes,
                                     const std::set<Write>& added) const;

 private:
  const Registry& registry_;
  std::map<std::pair<TableId, std::string>, std::string> used_;  // by normalized name
};

}  // namespace skep::state
