#include "client/sql/statements/writes/write_locks.h"

#include <algorithm>
#include <optional>
#include <string>

#include "client/table/conditions.h"
#include "client/table/iceberg_table.h"
#include "storage/base/status_macros.h"
#include "storage/table/partition_values.h"

namespace skep::sql {
namespace {

using PartitionNames = std::optional<std::vector<std::string>>;  // nullopt: the whole table

bool IsUpsert(const Change& change) {
  return std::ranges::count(change.actions, Action::Kind::kInsert, &Action::kind) > 0;
}

absl::StatusOr<PartitionNames> PartitionsChangedBy(Context& context,
                                                   const Change& change,
                                                   const client::TableInfo& table) {
  constexpr size_t kMaxLocks = 1'000;
  if (!HasRowIds(table.kind) || IsUpsert(change)) return std::nullopt;
  Translator translator = context.NewTranslator();
  translator.TranslateChange(change);
  SKEP_RETURN_IF_ERROR(translator.status());
  const std::vector<Column>& keys = table.schema.partition_columns;
  std::vector<client::Condition> where = translator.scans()[0].where;
  std::erase_if(where, [&](const client::Condition& condition) {
    return std::ranges::count(keys, condition.column, &Column::name) == 0;
  });
  if (where.empty()) return std::nullopt;
  std::vector<std::string> names = client::PartitionsNamedBy(keys, where);
  if (!names.empty()) return names;
  SKEP_ASSIGN_OR_RETURN(const auto core, context.CoreOf(table));
  SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> all, core->ListPartitions(table.name));
  for (const std::string& name : all) {
    SKEP_ASSIGN_OR_RETURN(const auto values, table::PartitionValuesOf(name, keys));
    SKEP_ASSIGN_OR_RETURN(const bool matches, client::PartitionMayMatch(values, where));
    if (matches) names.push_back(name);
    if (names.size() > kMaxLocks) return std::nullopt;
  }
  return names;
}

absl::StatusOr<PartitionNames> PartitionsOf(Context& context,
                                            const Written& written,
                                            const client::TableInfo& table) {
  if (!table.partitioned()) return std::nullopt;
  if (written.change != nullptr) return PartitionsChangedBy(context, *written.change, table);
  SKEP_ASSIGN_OR_RETURN(const auto name, context.NamePartition(table, written.partition));
  return name ? PartitionNames(std::vector{*name}) : std::nullopt;
}

// A partition that is not among `locks` is locked when it is written.
absl::Status TakeLocks(Context& context,
                       client::Transaction& transaction,
                       const std::vector<client::LockTarget>& locks) {
  for (const client::LockTarget& lock : locks) {
    transaction.core()->LockByPartition(
        {lock.database, lock.table},
        !lock.partition.empty() || lock.mode == client::LockMode::kSharedRead);
  }
  return context.transactions.Lock(locks);
}

// The writers that a change has waited for may have added partitions that it selects. Locking those
// now could deadlock with the next in the queue, so it starts again and locks the table.
absl::Status CoverNewPartitions(Context& context,
                                const Written& written,
                                const std::vector<client::LockTarget>& held) {
  if (held[0].partition.empty()) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto needed, LocksOf(context, {written}));
  constexpr auto kPartition = &client::LockTarget::partition;
  if (std::ranges::equal(held, needed, {}, kPartition, kPartition)) return absl::OkStatus();
  return LockWholeTable(context, {held[0].database, held[0].table});
}

}  // namespace

std::vector<Written> WrittenBy(const DataStatement& statement) {
  std::vector<Written> all;
  if (const auto* change = std::get_if<Change>(&statement))
    all.push_back({change->target.name, true, {}, change});
  if (const auto* inserts = std::get_if<std::vector<Insert>>(&statement)) {
    for (const Insert& insert : *inserts) {
      if (!insert.directory) all.push_back({insert.table, insert.overwrite, insert.partition});
    }
  }
  return all;
}

absl::StatusOr<std::vector<client::LockTarget>> LocksOf(Context& context,
                                                        const std::vector<Written>& all) {
  using client::LockMode;
  std::vector<client::LockTarget> locks;
  for (const Written& written : all) {
    SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.FinishWithTable(written.table));
    SKEP_RETURN_IF_ERROR(CheckWritable(context, written.table, table));
    if (table.temporary) continue;
    SKEP_ASSIGN_OR_RETURN(const PartitionNames partitions, PartitionsOf(context, written, table));
    const auto& [database, name] = table.name;
    const LockMode mode = written.changes_rows ? LockMode::kExclWrite : LockMode::kSharedWrite;
    for (const std::string& partition : partitions.value_or(std::vector<std::string>(1)))
      locks.push_back({database, name, partition, mode});
    if (partitions && partitions->empty())
      locks.push_back({database, name, "", LockMode::kSharedRead});
  }
  return locks;
}

absl::Status LockForWriting(Context& context, const std::vector<Written>& all) {
  const auto is_temporary = [&](const Written& written) {
    return context.FindTemporary(context.Qualify(written.table)) != nullptr;
  };
  const bool needs_no_lock = std::ranges::all_of(all, is_temporary);
  SKEP_RETURN_IF_ERROR(context.parser.Finish());
  if (needs_no_lock) return absl::OkStatus();
  const size_t offset = all[0].table.offset;
  const absl::StatusOr<client::Transaction*> transaction = context.transactions.ForWriting();
  SKEP_RETURN_IF_ERROR(context.At(offset, transaction.status()));
  SKEP_ASSIGN_OR_RETURN(const std::vector<client::LockTarget> locks, LocksOf(context, all));
  const CommitSeq before = (*transaction)->snapshot();
  SKEP_RETURN_IF_ERROR(context.At(offset, TakeLocks(context, **transaction, locks)));
  const Change* change = all[0].change;
  if (change == nullptr) return absl::OkStatus();
  if (IsUpsert(*change)) (*transaction)->core()->RequireCurrentRows(context.Qualify(all[0].table));
  if (context.transactions.in_block() || (*transaction)->snapshot() == before)
    return absl::OkStatus();
  return CoverNewPartitions(context, all[0], locks);
}

absl::StatusOr<client::TableInfo> LockTable(Context& context, const Written& written) {
  SKEP_RETURN_IF_ERROR(LockForWriting(context, {written}));
  SKEP_ASSIGN_OR_RETURN(client::TableInfo table, context.FinishWithTable(written.table));
  SKEP_RETURN_IF_ERROR(CheckWritable(context, written.table, table));
  return table;
}

absl::Status CheckWritable(const Context& context,
                           const Name& name,
                           const client::TableInfo& table) {
  if (!table.view) return context.At(name.offset, client::RefuseToChangeForeign(table));
  const char* why = table.view->materialized
                        ? " is a materialized view; use ALTER or DROP MATERIALIZED VIEW"
                        : " is a view; write to its sources";
  return context.parser.ErrorAt(
      name.offset, table.name.ToString() + why, ErrorReason::kOperationNotAllowed);
}

absl::Status LockWholeTable(Context& context, const TableName& table) {
  SKEP_RETURN_IF_ERROR(context.transactions.ForWriting().status());
  return context.transactions.Lock(
      {{table.database, table.table, "", client::LockMode::kExclWrite}});
}

}  // namespace skep::sql
