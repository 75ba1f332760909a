#pragma once

// Lists a directory, and chooses the inputs and outputs of its compaction.

#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "storage/compact/job.h"
#include "storage/table/record/manifest.h"

namespace skep::compact {

// What one listing of the directory calls for.
struct Prepared {
  Plan plan;
  acid::Selection inputs;
  bool has_obsolete = false;
  table::Manifest empty_originals;  // replaced by a base without being read
  // To be removed first: the outputs of an earlier attempt under the same transaction, and the
  // unfinished ones of aborted compactions that Trino would read.
  std::vector<std::string> leftovers;
};

absl::StatusOr<Prepared> LookAndPlan(fs::FileSystem& fs, const CompactionRequest& request);

}  // namespace skep::compact
