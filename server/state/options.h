#pragma once

// The settings that the state machine follows.

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/state/commands.h"
#include "server/state/compaction/pools.h"
#include "server/state/notifications/notification_log.h"
#include "storage/model/place.h"
#include "storage/model/trino_mode.h"

namespace skep::state {

struct Options {
  // -- transactions and locks
  std::chrono::milliseconds txn_timeout{300'000};
  // Of REPL_CREATED transactions: longer than the source keeps what it still has to send (TMO-10).
  std::chrono::milliseconds replication_timeout = std::chrono::hours(24 * 11);
  int64_t max_open_txns = 100'000;
  int64_t max_open_txns_per_user = 0;  // 0: no limit but that of all
  int64_t max_batch = 1'000;
  int64_t max_lock_components = 10'000;
  // How long a request that waits lets requests for SHARED_READ alone pass; 0: never (LCQ-1).
  std::chrono::milliseconds reader_bypass{0};
  int64_t request_ring = 1'000'000;

  // -- compaction
  std::chrono::milliseconds claim_lease{600'000};
  // Finished compactions that are kept per table or partition (HR-1).
  int64_t history_succeeded = 3, history_failed = 3, history_refused = 3, history_not_initiated = 2;
  // Not fewer failed ones than the initiator counts before it stops (IN-6).
  int64_t failed_threshold = 2;
  // How old a failure may get that a newer success outdates (HR-2).
  std::chrono::milliseconds history_max_age = std::chrono::hours(24 * 7);
  // Passes that leave something after the first one, until an entry is given up (RB-1).
  int64_t clean_retries = 5;
  OutputNaming naming = OutputNaming::kHive4;  // for tables without skep.compaction.naming

  // -- other subjects
  bool serves_thrift = false;
  TrinoMode trino = {};
  // After this wait, workers of the default pool take requests of any pool.
  std::chrono::milliseconds pool_timeout = std::chrono::hours(12);
  std::shared_ptr<Pools> pools = std::make_shared<Pools>();  // shared with the daemon's reload
  // The setting cleaner.trash_retention, which a reload may change.
  std::function<std::chrono::milliseconds()> trash_retention = [] {
    return std::chrono::milliseconds(0);
  };
  NotificationLog::Limits notifications = {};
  // The other names that ViewFS gives to a location or a part of it. It does no I/O.
  AliasesOf aliases_of = {};
  // The key of the table's attachment that a partition's fields refer to; empty if there is none.
  std::string (*attachment_named_by)(std::string_view fields) = [](std::string_view) {
    return std::string();
  };
};

}  // namespace skep::state
