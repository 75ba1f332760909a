#pragma once

// The locks of a statement that writes: on the partitions that it can touch, if those are known,
// or else on the table.

#include <vector>

#include "client/sql/statements/context.h"

namespace skep::sql {

struct Written {
  Name table;
  bool overwrites = false;  // or otherwise needs what it writes to itself
  std::vector<PartitionTerm> partition = {};
  const Change* change = nullptr;
  const Insert* insert = nullptr;
  bool whole_table = false;  // whatever the statement names
  bool selects = false;      // `partition` chooses among the partitions that exist
};
std::vector<Written> WrittenBy(const DataStatement& statement);
bool CanInsert(const Change& change);

// As of the statement's snapshot. Calls Parser::Finish.
absl::StatusOr<std::vector<client::LockTarget>> LocksOf(Context& context,
                                                        const std::vector<Written>& all);

// Begins the statement's transaction and waits for its locks, unless it writes no table of the
// server. Returns the locks. Calls Parser::Finish.
absl::StatusOr<std::vector<client::LockTarget>> LockForWriting(Context& context,
                                                               const std::vector<Written>& all);

// The same for one table, which is returned as of then. Refuses views.
absl::StatusOr<client::TableInfo> LockTable(Context& context, const Written& written);
// The same for an overwrite of the partitions that any of the clauses selects.
absl::StatusOr<client::TableInfo> LockSelected(
    Context& context, const Name& table, const std::vector<std::vector<PartitionTerm>>& clauses);
absl::Status CheckWritable(const Context& context,
                           const Name& name,
                           const client::TableInfo& table);

// The same for a whole table of the server, even if a temporary one has its name.
absl::Status LockWholeTable(Context& context, const TableName& table);

}  // namespace skep::sql
