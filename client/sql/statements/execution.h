#pragma once

// Runs translated queries in the statement's transaction.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/sql/statements/context.h"
#include "client/table/statement.h"

namespace skep::sql {

// Makes the plan, and lists the files of its scans.
absl::StatusOr<Plan> Prepare(Context& context,
                             const Translator& translator,
                             const Relation& relation);

absl::Status SendRows(Context& context, const Plan& plan);

absl::StatusOr<std::unique_ptr<client::Statement>> OpenWriter(Context& context,
                                                              const TableName& table,
                                                              client::WriteKind kind);

// Inserts the result, whose columns are the table's. Returns the number of rows. With kOverwrite,
// the partitions in `replaced` are emptied even if they get none.
absl::StatusOr<int64_t> WriteRows(Context& context,
                                  const Plan& plan,
                                  const TableName& table,
                                  client::WriteKind kind,
                                  const std::vector<std::string>& replaced = {});

// Applies the result of Translator::TranslateChange. Returns the number of rows of each action.
absl::StatusOr<std::vector<int64_t>> ChangeRows(Context& context,
                                                const Plan& plan,
                                                const Change& change);

// The lock that a statement takes to write to `table`.
client::LockTarget WriteLock(const TableName& table, bool changes_rows);

// Calls Parser::Finish, locks the table, and returns it as of then. Refuses materialized views and
// external tables.
absl::StatusOr<client::TableInfo> LockTable(Context& context, const Name& name, bool changes_rows);
absl::Status CheckWritable(const Context& context,
                           const Name& name,
                           const client::TableInfo& table);

}  // namespace skep::sql
