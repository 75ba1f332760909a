// The settings of compaction, cleaning and the scrub.

#include <algorithm>
#include <thread>

#include "server/daemon/config/setting_groups.h"

namespace skep::daemon {
namespace {

std::string DefaultWorkers() {
  return std::to_string(std::max(1u, std::thread::hardware_concurrency() / 4));
}

}  // namespace

void AddCompactionKeys(std::vector<Setting>* table) {
  table->push_back(BooleanKey("initiator.enabled",
                              "true",
                              "Enqueue compactions by the thresholds below.",
                              [](Settings& s) -> auto& { return s.initiator.enabled; }));
  table->push_back(DurationKey(
      "initiator.interval",
      "300s",
      "How often changed partitions are checked.",
      [](Settings& s) -> auto& { return s.initiator.interval; },
      milliseconds(100),
      kDay));
  table->push_back(IntegerKey(
      "compactor.workers",
      DefaultWorkers(),
      "Concurrent compactions. Default: a quarter of the cores, at least one.",
      [](Settings& s) -> auto& { return s.compactor.workers; },
      0,
      256));
  table->push_back(IntegerKey(
      "compactor.delta_num_threshold",
      "10",
      "Number of deltas that triggers a minor compaction.",
      [](Settings& s) -> auto& { return s.compactor.delta_num_threshold; },
      2,
      1'000'000));
  table->push_back(RatioKey(
      "compactor.delta_pct_threshold",
      "0.1",
      "Ratio of delta bytes to base bytes that triggers a major compaction.",
      [](Settings& s) -> auto& { return s.compactor.delta_pct_threshold; },
      0.001,
      1000));
  table->push_back(DurationKey(
      "compactor.worker_lease",
      "10m",
      "A compaction is queued again after this long without a heartbeat from its worker.",
      [](Settings& s) -> auto& { return s.compactor.worker_lease; },
      30 * kSecond,
      kDay));
  table->push_back(IntegerKey(
      "compactor.failed_threshold",
      "2",
      "Consecutive failures that suspend automatic compaction of a partition.",
      [](Settings& s) -> auto& { return s.compactor.failed_threshold; },
      1,
      1000));
  table->push_back(DurationKey(
      "compactor.failed_retry",
      "7d",
      "How long it stays suspended; 0s: until something changes.",
      [](Settings& s) -> auto& { return s.compactor.failed_retry; },
      milliseconds(0),
      365 * kDay));
  table->push_back(IntegerKey(
      "compactor.aborted_count_threshold",
      "1000",
      "More aborted writes than this in a partition start a major compaction.",
      [](Settings& s) -> auto& { return s.compactor.aborted_count_threshold; },
      0,
      1'000'000'000));
  table->push_back(DurationKey(
      "compactor.aborted_age_threshold",
      "12h",
      "Aborted rows older than this start a compaction; 0s: never.",
      [](Settings& s) -> auto& { return s.compactor.aborted_age_threshold; },
      milliseconds(0),
      365 * kDay));
  table->push_back(IntegerKey(
      "compactor.threads",
      "0",
      "Threads per compaction; 0: one per core.",
      [](Settings& s) -> auto& { return s.compactor.threads; },
      0,
      256));
  table->push_back(TextKey(
      "compactor.naming",
      "hive4",
      "hive4: base_0000003_v0000009. hive3: base_0000003, which Apache Hive 3 needs.",
      [](Settings& s) -> auto& { return s.compactor.naming; },
      OneOf({"hive3", "hive4"})));
  table->push_back(TextKey(
      "compactor.pool",
      "default",
      "The pool whose requests the workers of this process take.",
      [](Settings& s) -> auto& { return s.compactor.pool; },
      CheckPool));
  table->push_back(DurationKey(
      "compactor.pool_timeout",
      "12h",
      "After this wait the default pool takes requests of other pools.",
      [](Settings& s) -> auto& { return s.compactor.pool_timeout; },
      milliseconds(0),
      365 * kDay));
}

void AddCleanerKeys(std::vector<Setting>* table) {
  table->push_back(BooleanKey(
      "cleaner.enabled", "true", "Remove what compactions replaced.", [](Settings& s) -> auto& {
        return s.cleaner.enabled;
      }));
  table->push_back(DurationKey(
      "cleaner.interval",
      "5s",
      "How often the cleaner runs.",
      [](Settings& s) -> auto& { return s.cleaner.interval; },
      milliseconds(10),
      kDay));
  table->push_back(DurationKey(
      "cleaner.retry_base",
      "300s",
      "Delay before an incomplete cleaning is retried; doubles up to sixteen times this.",
      [](Settings& s) -> auto& { return s.cleaner.retry_base; },
      kSecond,
      kDay));
  table->push_back(IntegerKey(
      "cleaner.retry_max",
      "5",
      "Retries before the compaction is marked FAILED.",
      [](Settings& s) -> auto& { return s.cleaner.retry_max; },
      0,
      1000));
  table->push_back(DurationKey(
      "cleaner.trash_retention",
      "1d",
      "How long removed directories stay in .skep-trash; 0s: delete them at once.",
      [](Settings& s) -> auto& { return s.cleaner.trash_retention; },
      milliseconds(0),
      365 * kDay));
  table->push_back(DurationKey(
      "cleaner.aborted_retention",
      "1d",
      "How long an aborted write id is remembered at least; must outlast any stalled writer.",
      [](Settings& s) -> auto& { return s.cleaner.aborted_retention; },
      kSecond,
      3650 * kDay));
  table->push_back(BooleanKey(
      "scrub.enabled",
      "true",
      "Read the files of transactional tables in the background, and compare their checksums.",
      [](Settings& s) -> auto& { return s.scrub.enabled; }));
  table->push_back(DurationKey(
      "scrub.interval",
      "30d",
      "How long after it was written or last read a file is read again.",
      [](Settings& s) -> auto& { return s.scrub.interval; },
      milliseconds(10),
      3650 * kDay));
  table->push_back(SizeKey(
      "scrub.rate",
      "16MiB",
      "How much is read per second at most.",
      [](Settings& s) -> auto& { return s.scrub.rate; },
      int64_t{1} << 10,
      int64_t{64} << 30));
  table->push_back(IntegerKey(
      "history.succeeded",
      "3",
      "Successful compactions kept in the history, per partition.",
      [](Settings& s) -> auto& { return s.history.succeeded; },
      0,
      1000));
  table->push_back(IntegerKey(
      "history.failed",
      "3",
      "Failed compactions kept, per partition.",
      [](Settings& s) -> auto& { return s.history.failed; },
      0,
      1000));
  table->push_back(IntegerKey(
      "history.refused",
      "3",
      "Refused compactions kept, per partition.",
      [](Settings& s) -> auto& { return s.history.refused; },
      0,
      1000));
  table->push_back(IntegerKey(
      "history.not_initiated",
      "2",
      "Records kept of compactions that the initiator skipped, per partition.",
      [](Settings& s) -> auto& { return s.history.not_initiated; },
      0,
      1000));
  table->push_back(DurationKey(
      "history.max_age",
      "7d",
      "How long a failure is kept once a later compaction has succeeded.",
      [](Settings& s) -> auto& { return s.history.max_age; },
      kSecond,
      3650 * kDay));
}

}  // namespace skep::daemon
