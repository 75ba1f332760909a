// The settings of compaction, cleaning and the scrub.

#include <algorithm>
#include <thread>

#include "server/daemon/config/setting_groups.h"
#include "server/state/compaction/pools.h"

namespace skep::daemon {
namespace {

std::string DefaultWorkers() {
  return std::to_string(std::max(1u, std::thread::hardware_concurrency() / 4));
}

Item ReadHours(const std::string& entry) {
  if (state::Pools().Configure({entry}, {})) return {entry, ""};
  return {"",
          R"(two different times and a zone of the tz database, as in "22:00-06:00 Europe/Berlin" )"
          R"(or "POOL=00:00-24:00 UTC")"};
}

Item ReadBudget(const std::string& entry) {
  if (state::Pools().Configure({}, {entry})) return {entry, ""};
  return {"", R"(a size of at least 1KiB, as in "50MiB" or "POOL=1GiB", or "0B" for no limit)"};
}

}  // namespace

void AddCompactionKeys(std::vector<Setting>* table) {
  table->push_back(BooleanKey(
      SKEP_FIELD(initiator.enabled), "true", "Enqueue compactions by the thresholds below."));
  table->push_back(DurationKey(SKEP_FIELD(initiator.interval),
                               "300s",
                               "How often changed partitions are checked.",
                               milliseconds(100),
                               kDay));
  table->push_back(
      IntegerKey(SKEP_FIELD(compactor.workers),
                 DefaultWorkers(),
                 "Concurrent compactions. Default: a quarter of the cores, at least one.",
                 0,
                 256));
  table->push_back(IntegerKey(SKEP_FIELD(compactor.delta_num_threshold),
                              "10",
                              "Number of deltas that triggers a minor compaction.",
                              2,
                              1'000'000));
  table->push_back(RatioKey(SKEP_FIELD(compactor.delta_pct_threshold),
                            "0.1",
                            "Ratio of delta bytes to base bytes that triggers a major compaction.",
                            0.001,
                            1000));
  table->push_back(SizeKey(SKEP_FIELD(compactor.large_partition),
                           "64MiB",
                           "Unless one of these two thresholds is set, a partition of this size is "
                           "rewritten less often.",
                           1,
                           int64_t{1} << 50));
  table->push_back(DurationKey(
      SKEP_FIELD(compactor.rewrite_interval),
      "1h",
      "The least time between major compactions of such a partition while it is being written.",
      milliseconds(0),
      365 * kDay));
  table->push_back(DurationKey(
      SKEP_FIELD(compactor.cluster_after),
      "2h",
      "A partition of a table with skep.cluster.by is sorted after this long without a write.",
      milliseconds(0),
      365 * kDay));
  table->push_back(
      SizeKey(SKEP_FIELD(compactor.resume_size),
              "1GiB",
              "A compaction of this size keeps its finished files if it is interrupted.",
              1,
              int64_t{1} << 50));
  table->push_back(DurationKey(
      SKEP_FIELD(compactor.worker_lease),
      "10m",
      "A compaction is queued again after this long without a heartbeat from its worker.",
      30 * kSecond,
      kDay));
  table->push_back(
      IntegerKey(SKEP_FIELD(compactor.failed_threshold),
                 "2",
                 "Consecutive failures that suspend automatic compaction of a partition.",
                 1,
                 1000));
  table->push_back(DurationKey(SKEP_FIELD(compactor.failed_retry),
                               "7d",
                               "How long it stays suspended; 0s: until something changes.",
                               milliseconds(0),
                               365 * kDay));
  table->push_back(
      IntegerKey(SKEP_FIELD(compactor.aborted_count_threshold),
                 "1000",
                 "More aborted writes than this in a partition start a major compaction.",
                 0,
                 1'000'000'000));
  table->push_back(DurationKey(SKEP_FIELD(compactor.aborted_age_threshold),
                               "12h",
                               "Aborted rows older than this start a compaction; 0s: never.",
                               milliseconds(0),
                               365 * kDay));
  table->push_back(IntegerKey(
      SKEP_FIELD(compactor.threads), "0", "Threads per compaction; 0: one per core.", 0, 256));
  table->push_back(
      TextKey(SKEP_FIELD(compactor.naming),
              "hive4",
              "hive4: base_0000003_v0000009. hive3: base_0000003, which Apache Hive 3 needs.",
              OneOf({"hive3", "hive4"})));
  table->push_back(TextKey(SKEP_FIELD(compactor.pool),
                           "default",
                           "The pool whose requests the workers of this process take.",
                           CheckPool));
  table->push_back(DurationKey(SKEP_FIELD(compactor.pool_timeout),
                               "12h",
                               "After this wait the default pool takes requests of other pools.",
                               milliseconds(0),
                               365 * kDay));
  table->push_back(ListKey(
      SKEP_FIELD(compactor.hours),
      {},
      R"(When automatic compactions start: "[POOL=]22:00-06:00 Europe/Berlin". Empty: always.)",
      ReadHours));
  table->push_back(ListKey(
      SKEP_FIELD(compactor.budget),
      {},
      R"(What a pool's automatic compactions may read and write per second: "[POOL=]50MiB".)",
      ReadBudget));
}

void AddCleanerKeys(std::vector<Setting>* table) {
  table->push_back(
      BooleanKey(SKEP_FIELD(cleaner.enabled), "true", "Remove what compactions replaced."));
  table->push_back(DurationKey(
      SKEP_FIELD(cleaner.interval), "5s", "How often the cleaner runs.", milliseconds(10), kDay));
  table->push_back(DurationKey(
      SKEP_FIELD(cleaner.retry_base),
      "300s",
      "Delay before an incomplete cleaning is retried; doubles up to sixteen times this.",
      kSecond,
      kDay));
  table->push_back(IntegerKey(SKEP_FIELD(cleaner.retry_max),
                              "5",
                              "Retries before the compaction is marked FAILED.",
                              0,
                              1000));
  table->push_back(
      DurationKey(SKEP_FIELD(cleaner.trash_retention),
                  "1d",
                  "How long removed directories stay in .skep-trash; 0s: delete them at once.",
                  milliseconds(0),
                  365 * kDay));
  table->push_back(DurationKey(
      SKEP_FIELD(cleaner.aborted_retention),
      "1d",
      "How long an aborted write id is remembered at least; must outlast any stalled writer.",
      kSecond,
      3650 * kDay));
  table->push_back(DurationKey(
      SKEP_FIELD(cleaner.quiet_interval),
      "7d",
      "How often the partitions that nobody writes are listed and compared with the store.",
      kSecond,
      3650 * kDay));
  table->push_back(BooleanKey(
      SKEP_FIELD(scrub.enabled),
      "true",
      "Read the files of transactional tables in the background, and compare their checksums."));
  table->push_back(DurationKey(SKEP_FIELD(scrub.interval),
                               "30d",
                               "How long after it was written or last read a file is read again.",
                               milliseconds(10),
                               3650 * kDay));
  table->push_back(SizeKey(SKEP_FIELD(scrub.rate),
                           "16MiB",
                           "How much is read per second, unless the interval needs more.",
                           int64_t{1} << 10,
                           int64_t{64} << 30));
  table->push_back(
      SizeKey(SKEP_FIELD(scrub.max_rate),
              "256MiB",
              "Up to which rate the scrub speeds up. If only rate is set, it does not.",
              int64_t{1} << 10,
              int64_t{64} << 30));
  table->push_back(BooleanKey(
      SKEP_FIELD(scrub.cold_storage),
      "false",
      "Also read objects in a cloud's infrequent-access, tiered, cold and archive classes."));
  table->push_back(IntegerKey(SKEP_FIELD(history.succeeded),
                              "3",
                              "Successful compactions kept in the history, per partition.",
                              0,
                              1000));
  table->push_back(IntegerKey(
      SKEP_FIELD(history.failed), "3", "Failed compactions kept, per partition.", 0, 1000));
  table->push_back(IntegerKey(
      SKEP_FIELD(history.refused), "3", "Refused compactions kept, per partition.", 0, 1000));
  table->push_back(
      IntegerKey(SKEP_FIELD(history.not_initiated),
                 "2",
                 "Records kept of compactions that the initiator skipped, per partition.",
                 0,
                 1000));
  table->push_back(DurationKey(SKEP_FIELD(history.max_age),
                               "7d",
                               "How long a failure is kept once a later compaction has succeeded.",
                               kSecond,
                               3650 * kDay));
}

}  // namespace skep::daemon
