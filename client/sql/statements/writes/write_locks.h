#pragma once

// The locks of a statement that writes: on the partitions that it names, or else on the table.

#include <vector>

#include "client/sql/statements/context.h"

namespace skep::sql {

struct Written {
  Name table;
  bool changes_rows = false;
  std::vector<PartitionTerm> partition = {};
  const Change* change = nullptr;
};
std::vector<Written> WrittenBy(const DataStatement& statement);

// As of the statement's snapshot. Calls Parser::Finish.
absl::StatusOr<std::vector<client::LockTarget>> LocksOf(Context& context,
                                                        const std::vector<Written>& all);

// Begins the statement's transaction and waits for its locks, unless it writes no table of the
// server. Calls Parser::Finish.
absl::Status LockForWriting(Context& context, const std::vector<Written>& all);

// The same for one table, which is returned as of then. Refuses views.
absl::StatusOr<client::TableInfo> LockTable(Context& context, const Written& written);
absl::Status CheckWritable(const Context& context,
                           const Name& name,
                           const client::TableInfo& table);

// The same for a whole table of the server, even if a temporary one has its name.
absl::Status LockWholeTable(Context& context, const TableName& table);

}  // namespace skep::sql
