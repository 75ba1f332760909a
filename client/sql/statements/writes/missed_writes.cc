#include "client/sql/statements/writes/missed_writes.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include <absl/cleanup/cleanup.h>
#include <absl/hash/hash.h>
#include <fmt/format.h>

#include "client/sql/statements/writes/data.h"
#include "client/sql/statements/writes/write_locks.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::sql {
namespace {

// Sums up the rows that the plan would write. `change` is null for an insert.
absl::StatusOr<uint64_t> DigestOf(Context& context, Plan plan, const Change* change) {
  // New values may be random. Unless they can depend on other rows, it is enough which rows change.
  const bool only_ids =
      change != nullptr && !CanInsert(*change) &&
      std::ranges::count(plan.scans, plan.scans[0].table.name, [](const TableScan& scan) {
        return scan.table.name;
      }) == 1;
  std::vector<std::string> names;
  std::vector<std::string> hashed;
  for (size_t i = 0; i < plan.columns.size(); ++i) {
    names.push_back(fmt::format("c{}", i));
    // A new partition shifts the indexes of the others.
    const bool is_index = change != nullptr && i == kPartitionIndexColumn;
    if (!is_index && (!only_ids || i < kFirstNewColumn)) hashed.push_back(names.back());
  }
  plan.sql =
      fmt::format("SELECT CAST(coalesce(sum(hash({})), 0) % {} AS BIGINT) FROM ({}) AS t({})",
                  JoinText(hashed, ", "),
                  INT64_MAX,
                  plan.sql,
                  JoinText(names, ", "));
  plan.columns = {{"digest", {TypeKind::kBigint}}};
  SKEP_ASSIGN_OR_RETURN(const auto row, context.engine.FirstRow(plan));
  return static_cast<uint64_t>(row[0].value_or(Scalar()).integer);
}

absl::StatusOr<uint64_t> DigestOf(Context& context, const DataStatement& statement) {
  SharedRows shared(context);
  SKEP_ASSIGN_OR_RETURN(std::vector<Plan> plans, PlanAll(context, statement, shared));
  SKEP_RETURN_IF_ERROR(shared.Fill());
  uint64_t all = 0;
  for (Plan& plan : plans) {
    SKEP_ASSIGN_OR_RETURN(const uint64_t one,
                          DigestOf(context, std::move(plan), std::get_if<Change>(&statement)));
    all = absl::HashOf(all, one);
  }
  return all;
}

}  // namespace

absl::Status CheckMissedWrites(Context& context,
                               const DataStatement& statement,
                               const std::vector<client::LockTarget>& locks) {
  if (!context.transactions.in_block()) return absl::OkStatus();
  std::set<TableName> changed;
  for (const client::LockTarget& lock : locks) {
    if (lock.appends_pass && lock.mode == client::LockMode::kExclWrite)
      changed.insert({lock.database, lock.table});
  }
  // One that inserts could add a key that the snapshot misses, even if it has not waited.
  using Check = client::TransactionCore::Check;
  const auto* change = std::get_if<Change>(&statement);
  const Check when = change == nullptr || CanInsert(*change) ? Check::kAlways : Check::kAfterWait;
  for (const TableName& table : changed) {
    const auto digest = [&](const std::shared_ptr<client::TransactionCore>& other) {
      context.other_snapshot = {table, other};
      const absl::Cleanup reset = [&] { context.other_snapshot = {}; };
      return DigestOf(context, statement);
    };
    SKEP_ASSIGN_OR_RETURN(client::Transaction * transaction, context.transactions.ForWriting());
    SKEP_RETURN_IF_ERROR(transaction->core()->CheckMissedWrites(table, when, digest));
  }
  return absl::OkStatus();
}

}  // namespace skep::sql
