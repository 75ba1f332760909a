#pragma once

// Whole warehouses, and tables on their way between servers.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "skep/table.h"

namespace skep::client {

// The table of one CREATE TABLE statement, or of beeline's output for SHOW CREATE TABLE. `convert`
// makes a plain ORC table full ACID. Errors: INVALID_REQUEST with line and column; NOT_SUPPORTED;
// TABLE_NOT_TRANSACTIONAL for a managed table that is not transactional.
absl::StatusOr<TableSpec> TableSpecFromDdl(const std::string& ddl, bool convert = false);

struct ExportSummary {
  int64_t files = 0;
  int64_t bytes = 0;
};

struct ImportOptions {
  std::string directory;  // absolute: a warehouse, one `DB.db` directory, one table, or an export
  bool dry_run = false;

  // For a warehouse. Without its DDL a table is imported only if its files show it to be full ACID.
  std::map<std::string, std::string> ddl = {};  // texts of one or more statements, by file name
  std::vector<std::string> write_ids = {};      // lists as in RegisterSpec, one per table
  std::string txns = {};                        // as in RegisterSpec
  std::vector<std::string> only = {};           // shell patterns for DB.TABLE; empty: all

  // For an export.
  std::optional<TableName> name = std::nullopt;  // unset: the name that it had
  std::string location = {};                     // empty: the default for that name
};

struct ImportedTable {
  enum class Outcome {
    kImported,  // or would be, in a dry run
    kPresent,   // registered before, at this location
    kSkipped,   // not a transactional table, as far as can be told
    kFailed,
  };
  std::string name;
  std::string location;
  Outcome outcome = Outcome::kFailed;
  std::string reason = {};     // why it was skipped or failed
  RegisteredTable found = {};  // if imported
};

// A table or partition with update or delete events of Hive 2, which Hive 3 and Trino cannot read.
struct UpgradeFinding {
  std::string directory;
  std::string statement;  // the command that upgrades its table, once that is registered
  std::vector<std::string> files;
};

struct UpgradeReport {
  int64_t tables = 0;
  int64_t partitions = 0;  // a table without partitions counts as one
  std::vector<UpgradeFinding> findings;
  std::vector<std::string> unchecked;  // one message for each place that could not be judged
};

// Needs no server and changes nothing. The arguments are as in ImportOptions.
absl::StatusOr<UpgradeReport> CheckUpgrade(const std::string& directory,
                                           const std::vector<std::string>& only = {});

}  // namespace skep::client
