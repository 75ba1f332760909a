#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/catalog/replica/source_snapshot.h"

namespace skep::client {

// The directories of replicas that do not exist yet. Thread-compatible.
class ReplicaPlaces {
 public:
  // `tables` are all of the target's. All arguments must outlive it.
  ReplicaPlaces(Session& target,
                fs::FileSystem& fs,
                const SourceSnapshot& snapshot,
                const std::vector<TableInfo>& tables);

  // Looks for the directories in which an earlier process began to copy tables of this database.
  absl::Status Survey(const std::string& database);
  // That directory, or else a free one.
  absl::StatusOr<std::string> PlaceOf(const TableRow& source);
  // Removes those whose source has been dropped since.
  absl::Status RemoveAbandoned();

 private:
  Session& target_;
  fs::FileSystem& fs_;
  const SourceSnapshot& snapshot_;
  std::set<std::string> used_;
  std::map<TableId, std::string> begun_;  // by the source's id
};

}  // namespace skep::client
