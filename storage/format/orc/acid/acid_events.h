#pragma once

// The five system columns of a series of events: their order is checked, and they are written as
// runs.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "storage/format/orc/read/reader.h"
#include "storage/format/orc/tail.h"
#include "storage/format/orc/write/column_writer.h"

namespace skep::orc {

// Of a batch that has its system columns as vectors.
std::vector<AcidRun> RunsOfEvents(const Batch& batch);

// Confined to one thread.
class AcidEvents {
 public:
  // RW-8 from run to run; counts operations. Errors: kInternal naming `path` and both keys.
  absl::Status CheckRun(const AcidRun& run, const std::string& path);
  // The same for `count` inserts that are known to ascend from `first` to `last`.
  absl::Status CheckInserts(const AcidKey& first,
                            const AcidKey& last,
                            int64_t count,
                            const std::string& path);

  const AcidStats& stats() const { return stats_; }

  // Appends the events to the first five children of `root`, and their rows to the root.
  static void Append(std::span<const AcidRun> runs, ColumnWriter* root);

 private:
  absl::Status CheckStep(const AcidKey& key, int64_t current, const std::string& path) const;
  absl::Status Count(int32_t operation, int64_t events, const std::string& path);

  AcidStats stats_;
  std::optional<AcidKey> last_key_;
  int64_t last_current_ = 0;
};

}  // namespace skep::orc
