#include "server/duties/checks/key_survey.h"

#include <algorithm>

#include <absl/synchronization/mutex.h>

#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/table/partition_walk.h"

namespace skep::duties {
namespace {

// Adds the partition of `key`, and the entry of it that holds the key, unless the key before has.
void AddKey(std::string_view key, std::string_view before, size_t levels, TableSurvey& survey) {
  size_t start = 0;
  for (size_t level = 0; level < levels; ++level) {
    const size_t end = key.find('/', start);
    const std::string name(key.substr(start, end - start));
    if (end == key.npos || !table::IsPartitionEntry({name, fs::EntryKind::kDirectory})) return;
    start = end + 1;
  }
  const size_t end = key.find('/', start);
  if (end != key.npos && before.starts_with(key.substr(0, end + 1))) return;
  SurveyedDirectory& found = survey[std::string(key.substr(0, start - 1))];
  const fs::DirEntry entry{std::string(key.substr(start, end - start)),
                           end == key.npos ? fs::EntryKind::kFile : fs::EntryKind::kDirectory};
  if (!entry.name.empty()) found.Add(entry);
}

}  // namespace

absl::StatusOr<TableSurvey> SurveyByKeys(const KeyScan& scan,
                                         const state::SweepTarget& target,
                                         const std::vector<std::string>& partitions,
                                         const std::atomic<bool>& stop) {
  for (size_t ranges = std::min(partitions.size() / 250 + 1, kRemoteRequests.threads);;
       ranges = 1) {
    const auto bound = [&](size_t i) { return partitions[i * partitions.size() / ranges]; };
    absl::Mutex mutex;
    TableSurvey survey;
    size_t keys = 0;
    absl::Status status = ParallelFor(kRemoteRequests, ranges, [&](size_t i) {
      std::string before = i == 0 ? "" : bound(i);
      const std::string last = i + 1 == ranges ? "" : bound(i + 1);
      absl::Status problem;
      SKEP_RETURN_IF_ERROR(scan(target.location, std::string(before), [&](std::string_view key) {
        const absl::MutexLock lock(&mutex);
        if (stop || ++keys > kMaxKeysPerPartition * partitions.size())
          problem = absl::CancelledError();
        if (ranges > 1 && key < before) problem = absl::OutOfRangeError("unsorted keys");
        if (!problem.ok() || (!last.empty() && key > last)) return false;
        AddKey(key, before, target.partition_levels, survey);
        before = key;
        return true;
      }));
      return problem;
    });
    if (status.ok()) return survey;
    // A server that cannot begin in the middle, or does not sort, is scanned as one range.
    if (ranges == 1 || !absl::IsOutOfRange(status)) return status;
  }
}

}  // namespace skep::duties
