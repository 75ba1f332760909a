#pragma once

// Where a Hive site stands: its tables, and the state of its transactions and compactions.

#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/catalog/table_survey.h"
#include "client/metastore/promotion_order.h"

namespace skep::client {

inline constexpr std::chrono::hours kOldTransaction{1};

struct OldTransaction {
  hive::TxnInfo info;
  std::set<TableName> locked = {};     // a whole database has an empty table
  std::set<TableName> uncleaned = {};  // whose compactions Hive's cleaner leaves for its sake
};

// That of a warehouse without a metastore has only its tables.
struct Assessment {
  std::vector<TableSurvey> tables;
  std::vector<std::string> roots = {};  // the directories of the warehouse or of its databases
  std::string version = {};             // of the metastore
  bool is_hive3 = false;
  bool can_promote = false;  // otherwise its tables can only be imported
  std::vector<CrossingView> views = {};
  std::vector<OldTransaction> old_open = {};
  std::vector<hive::TxnInfo> old_aborted = {};
  // Of each partition whose last compaction has failed.
  std::vector<hive::CompactionEntry> failed_compactions = {};
  std::vector<std::string> unchecked = {};  // what could not be read, and why
  int64_t metastore_calls = 0;
};

// `only` is as in ImportOptions. It opens no transaction and takes no lock. Errors: kInvalidRequest
// for bad options; UNAVAILABLE; those of listing the databases.
absl::StatusOr<Assessment> AssessMetastore(const SurveyContext& context,
                                           const hive::ConnectionOptions& connection,
                                           const std::vector<std::string>& only);

}  // namespace skep::client
