#pragma once

// The tables and partitions that `compact`, `explain compaction` and `cancel compaction` work on.

#include <string>
#include <string_view>
#include <vector>

#include "client/cli/context.h"
#include "client/cli/output/exit_codes.h"
#include "skep/rows.h"
#include "storage/model/rows.h"

namespace skep::cli {

inline constexpr char kLimitChoosesNothing[] =
    "--limit only shortens a listing; choose partitions by their values, or with --where";

struct Targets {
  // The one that was named, or else the transactional ones that match and that the user may read.
  // Those that lack a partition column of `conditions` are left out.
  std::vector<TableRow> tables;
  std::vector<client::Condition> conditions;
  bool names_table = false;
  std::string partition;  // set if one whole partition was named, without --where
  std::string words;      // for a command line
  int code = kDone;       // of the last error that was passed over

  absl::Status CheckTransactional() const;  // the table that was named
  absl::StatusOr<bool> Has(const TableRow& table, const std::string& name) const;
  // Prints the error of one table among many, so that the others go on. Returns any other error.
  absl::Status PassOver(Run& run, const TableName& table, const absl::Status& status);
  // The partitions that have deltas, costliest first.
  absl::StatusOr<std::vector<v1::CompactionNeed>> Rank(Run& run);
};

bool HasWildcard(std::string_view text);

// `target` is DB or DB.TABLE, or a shell pattern for them, and may go on with /COLUMN=VALUE for any
// partition columns. Errors: kNoSuchTable; kInvalidRequest if no table has the columns.
absl::StatusOr<Targets> FindTargets(Run& run, const std::string& target, const std::string& where);

}  // namespace skep::cli
