#pragma once

// Surveys a table in an object store by its keys, of which one request gives a thousand.

#include <atomic>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "server/duties/checks/table_survey.h"

namespace skep::duties {

// As fs::remote::ScanKeys.
using KeyScan = std::function<absl::Status(const std::string& dir,
                                           const std::string& after,
                                           const std::function<bool(std::string_view)>& visit)>;

// With more keys for each partition, it costs less to list the partitions.
inline constexpr size_t kMaxKeysPerPartition = 100;

// Finds what SurveyTable does. `partitions` are those that the store knows, in order; they only
// divide the keys into ranges that are scanned at once. Errors: CANCELLED for too many keys, or
// once `stop` is set; those of `scan`.
absl::StatusOr<TableSurvey> SurveyByKeys(const KeyScan& scan,
                                         const state::SweepTarget& target,
                                         const std::vector<std::string>& partitions,
                                         const std::atomic<bool>& stop);

}  // namespace skep::duties
