#include "client/sql/statements/writes/write_locks.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "client/sql/statements/partition_pruning.h"
#include "client/sql/statements/writes/constant_partitions.h"
#include "client/table/conditions.h"
#include "client/table/iceberg_table.h"
#include "client/table/row_locks.h"
#include "storage/base/status_macros.h"
#include "storage/table/partition_values.h"

namespace skep::sql {
namespace {

using client::LockMode;
using client::LockTarget;
using PartitionNames = std::optional<std::vector<std::string>>;  // nullopt: the whole table

// Unless `may_list`, only those that the conditions name, whether they exist or not.
absl::StatusOr<PartitionNames> PartitionsReadBy(Context& context,
                                                const TableScan& scan,
                                                bool may_list) {
  const client::TableInfo& table = scan.table;
  const std::vector<Column>& keys = table.schema.partition_columns;
  std::vector<client::Condition> where = scan.where;
  const std::vector<std::string>& queries = scan.partition_queries;
  std::erase_if(where, [&](const client::Condition& condition) {
    return std::ranges::count(keys, condition.column, &Column::name) == 0;
  });
  std::vector<std::string> candidates = client::PartitionsNamedBy(keys, where);
  const bool are_named = !candidates.empty();
  if (are_named && (!may_list || candidates.size() == 1)) return candidates;
  if (!may_list || (where.empty() && queries.empty())) return std::nullopt;
  if (!are_named) {
    SKEP_ASSIGN_OR_RETURN(const auto core, context.CoreOf(table));
    SKEP_ASSIGN_OR_RETURN(candidates, core->ListPartitions(table.name));
  }
  SKEP_ASSIGN_OR_RETURN(const auto chosen,
                        ChoosePartitions(context.engine, table, queries, std::move(candidates)));
  if (are_named) return std::vector(chosen.begin(), chosen.end());
  std::vector<std::string> names;
  for (const std::string& name : chosen) {
    SKEP_ASSIGN_OR_RETURN(const auto values, table::PartitionValuesOf(name, keys));
    SKEP_ASSIGN_OR_RETURN(const bool matches, client::PartitionMayMatch(values, where));
    if (matches) names.push_back(name);
    if (names.size() > client::kMaxPartitionLocks) return std::nullopt;
  }
  return names;
}

struct Footprint {
  PartitionNames written;
  // Of its own table, apart from the rows that it changes. An insert may so add what is missing.
  std::vector<LockTarget> read = {};
};

absl::Status AddReads(Context& context,
                      const Translator& translator,
                      size_t first_scan,
                      const TableName& table,
                      Footprint& footprint) {
  for (size_t i = first_scan; i < translator.scans().size(); ++i) {
    const TableScan& scan = translator.scans()[i];
    if (scan.table.name != table || scan.as_of || scan.changes) continue;
    SKEP_ASSIGN_OR_RETURN(const PartitionNames read, PartitionsReadBy(context, scan, false));
    for (const std::string& partition : read.value_or(std::vector<std::string>(1)))
      footprint.read.push_back({table.database, table.table, partition, LockMode::kSharedWrite});
  }
  return absl::OkStatus();
}

absl::StatusOr<Footprint> FootprintOfChange(Context& context,
                                            const Change& change,
                                            const client::TableInfo& table) {
  Footprint footprint;
  if (!table.partitioned() || !HasRowIds(table.kind)) return footprint;
  Translator translator = context.NewTranslator();
  translator.TranslateChange(change);
  SKEP_RETURN_IF_ERROR(translator.status());
  // An upsert must also keep others out of the partitions that do not exist yet.
  SKEP_ASSIGN_OR_RETURN(footprint.written,
                        PartitionsReadBy(context, translator.scans()[0], !CanInsert(change)));
  if (CanInsert(change))
    SKEP_RETURN_IF_ERROR(AddReads(context, translator, 1, table.name, footprint));
  return footprint;
}

absl::StatusOr<Footprint> FootprintOf(Context& context,
                                      const Written& written,
                                      const client::TableInfo& table) {
  if (written.change != nullptr) return FootprintOfChange(context, *written.change, table);
  Footprint footprint;
  if (table.partitioned()) {
    SKEP_ASSIGN_OR_RETURN(const auto name, context.NamePartition(table, written.partition));
    if (name) footprint.written = std::vector{*name};
  }
  if (!IsTransactional(table.kind) || (footprint.written && written.overwrites)) return footprint;
  Translator translator = context.NewTranslator();
  if (written.selects && table.partitioned()) {
    const TableScan scan{.table = table,
                         .where = translator.TranslatePartition(written.partition, table)};
    SKEP_ASSIGN_OR_RETURN(footprint.written, PartitionsReadBy(context, scan, true));
  }
  if (written.insert == nullptr) return footprint;
  if (table.partitioned() && !footprint.written)
    footprint.written = ConstantPartitionsOf(context, *written.insert, table);
  if (HasOnlyConstants(written.insert->query) || (written.overwrites && !footprint.written))
    return footprint;
  translator.TranslateInsert(*written.insert, table);
  SKEP_RETURN_IF_ERROR(translator.status());
  SKEP_RETURN_IF_ERROR(AddReads(context, translator, 0, table.name, footprint));
  return footprint;
}

// A partition that is not among `locks` is locked when it is written.
absl::Status TakeLocks(Context& context,
                       client::Transaction& transaction,
                       const std::vector<LockTarget>& locks) {
  using PartitionLocks = client::TransactionCore::PartitionLocks;
  for (const LockTarget& lock : locks) {
    const bool is_whole = lock.partition.empty() && lock.mode != LockMode::kSharedRead;
    transaction.core()->LockByPartition({lock.database, lock.table},
                                        is_whole ? PartitionLocks::kOff
                                        : lock.mode == LockMode::kExclWrite
                                            ? PartitionLocks::kForChanges
                                            : PartitionLocks::kForAppends);
  }
  return context.transactions.Lock(locks);
}

// The writers that a statement has waited for may have added partitions that it selects. Locking
// those now could deadlock with the next in the queue, so it starts again and locks the table.
absl::Status CoverNewPartitions(Context& context,
                                std::vector<Written> all,
                                const std::vector<LockTarget>& held) {
  if (held.back().partition.empty()) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto needed, LocksOf(context, all));
  constexpr auto kPartition = &LockTarget::partition;
  if (std::ranges::equal(held, needed, {}, kPartition, kPartition)) return absl::OkStatus();
  for (Written& one : all) one.whole_table = true;
  return LockForWriting(context, all).status();
}

// `all` are of one table.
absl::StatusOr<client::TableInfo> LockAndFetch(Context& context, const std::vector<Written>& all) {
  SKEP_RETURN_IF_ERROR(LockForWriting(context, all).status());
  SKEP_ASSIGN_OR_RETURN(client::TableInfo table, context.FinishWithTable(all[0].table));
  SKEP_RETURN_IF_ERROR(CheckWritable(context, all[0].table, table));
  return table;
}

}  // namespace

bool CanInsert(const Change& change) {
  return std::ranges::count(change.actions, Action::Kind::kInsert, &Action::kind) > 0;
}

std::vector<Written> WrittenBy(const DataStatement& statement) {
  std::vector<Written> all;
  if (const auto* change = std::get_if<Change>(&statement))
    all.push_back({.table = change->target.name, .change = change});
  if (const auto* inserts = std::get_if<std::vector<Insert>>(&statement)) {
    for (const Insert& insert : *inserts) {
      if (!insert.directory)
        all.push_back({insert.table, insert.overwrite, insert.partition, nullptr, &insert});
    }
  }
  return all;
}

absl::StatusOr<std::vector<client::LockTarget>> LocksOf(Context& context,
                                                        const std::vector<Written>& all) {
  std::vector<client::LockTarget> locks;
  for (const Written& written : all) {
    SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.FinishWithTable(written.table));
    SKEP_RETURN_IF_ERROR(CheckWritable(context, written.table, table));
    if (table.temporary) continue;
    SKEP_ASSIGN_OR_RETURN(const Footprint footprint, FootprintOf(context, written, table));
    const PartitionNames partitions = written.whole_table ? std::nullopt : footprint.written;
    const auto& [database, name] = table.name;
    const bool reads = written.change != nullptr || !footprint.read.empty();
    if (partitions) locks.insert(locks.end(), footprint.read.begin(), footprint.read.end());
    const LockMode mode =
        written.overwrites || reads ? LockMode::kExclWrite : LockMode::kSharedWrite;
    // A later overwrite in the block can leave an append in place only if rows have ids.
    const bool excludes_appends =
        written.overwrites || (reads && !HasRowIds(table.kind) && context.transactions.in_block());
    for (const std::string& partition : partitions.value_or(std::vector<std::string>(1)))
      locks.push_back({database, name, partition, mode, /*appends_pass=*/!excludes_appends});
    if (partitions && partitions->empty())
      locks.push_back({database, name, "", LockMode::kSharedRead});
  }
  return locks;
}

absl::StatusOr<std::vector<LockTarget>> LockForWriting(Context& context,
                                                       const std::vector<Written>& all) {
  const auto is_temporary = [&](const Written& written) {
    return context.FindTemporary(context.Qualify(written.table)) != nullptr;
  };
  const bool needs_no_lock = std::ranges::all_of(all, is_temporary);
  SKEP_RETURN_IF_ERROR(context.parser.Finish());
  if (needs_no_lock) return std::vector<LockTarget>();
  const size_t offset = all[0].table.offset;
  const absl::StatusOr<client::Transaction*> transaction = context.transactions.ForWriting();
  SKEP_RETURN_IF_ERROR(context.At(offset, transaction.status()));
  SKEP_ASSIGN_OR_RETURN(std::vector<LockTarget> locks, LocksOf(context, all));
  const CommitSeq before = (*transaction)->snapshot();
  SKEP_RETURN_IF_ERROR(context.At(offset, TakeLocks(context, **transaction, locks)));
  const bool has_moved = !context.transactions.in_block() && (*transaction)->snapshot() != before;
  if ((all[0].change != nullptr || all[0].selects) && has_moved)
    SKEP_RETURN_IF_ERROR(CoverNewPartitions(context, all, locks));
  return locks;
}

absl::StatusOr<client::TableInfo> LockTable(Context& context, const Written& written) {
  return LockAndFetch(context, {written});
}

absl::StatusOr<client::TableInfo> LockSelected(
    Context& context, const Name& table, const std::vector<std::vector<PartitionTerm>>& clauses) {
  // A block cannot start again if the partitions turn out to be others.
  const bool selects = !context.transactions.in_block();
  std::vector<Written> all;
  all.reserve(clauses.size());
  for (const auto& terms : clauses)
    all.push_back({.table = table, .overwrites = true, .partition = terms, .selects = selects});
  return LockAndFetch(context, all);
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
