// ADD, DROP and RENAME PARTITION, MSCK and RECOVER PARTITIONS.

#include <map>
#include <utility>

#include "client/session/definitions.h"
#include "client/session/table_alteration.h"
#include "client/sql/statements/external/external_partitions.h"
#include "client/sql/statements/statements.h"
#include "client/sql/statements/writes/data.h"
#include "client/sql/statements/writes/landed_files.h"
#include "client/sql/statements/writes/table_output.h"
#include "client/sql/statements/writes/write_locks.h"
#include "client/table/iceberg_table.h"
#include "client/table/row_locks.h"
#include "client/table/unfinished_writes.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/fs/permissions.h"
#include "storage/model/properties/known_properties.h"
#include "storage/table/inspect/unread_files.h"

namespace skep::sql {
namespace {

struct PartitionClause {
  PartitionTerms terms;
  std::optional<std::string> location = {};
  size_t location_offset = 0;
};

std::vector<PartitionClause> TakePartitions(Parser& parser, bool with_locations) {
  std::vector<PartitionClause> clauses;
  do {
    if (!parser.At("PARTITION")) parser.Expected("PARTITION");
    PartitionClause& clause = clauses.emplace_back(PartitionClause{parser.TakePartitionFilter()});
    clause.location_offset = parser.offset();
    if (with_locations && parser.Try("LOCATION"))
      clause.location = parser.TakeString("the location");
  } while (parser.Try(",") || parser.At("PARTITION"));
  return clauses;
}

absl::Status PartitionExists(const Context& context,
                             const PartitionTerms& terms,
                             const client::TableInfo& table,
                             const std::string& name) {
  return context.parser.ErrorAt(terms[0].column.offset,
                                table.name.ToString() + " has the partition " + Printable(name),
                                ErrorReason::kAlreadyExists);
}

absl::Status DropAtCommit(Context& context,
                          const client::TableInfo& table,
                          const std::vector<std::string>& partitions) {
  SKEP_ASSIGN_OR_RETURN(const auto output,
                        TableOutput::Open(context, table, client::WriteKind::kOverwrite));
  for (const std::string& partition : partitions)
    SKEP_RETURN_IF_ERROR(output->statement().MarkDropped(partition));
  SKEP_RETURN_IF_ERROR(output->Finish().status());
  SKEP_ASSIGN_OR_RETURN(client::Transaction * transaction, context.transactions.ForReading());
  transaction->AlterAtCommit({.table = table.name, .dropped_partitions = partitions});
  return absl::OkStatus();
}

// Copies the rows and drops the old partition, in the statement's transaction.
absl::Status MoveRows(Context& context,
                      const Name& name,
                      const client::TableInfo& table,
                      const PartitionTerms& from,
                      const std::string& from_name,
                      const PartitionTerms& to) {
  SKEP_ASSIGN_OR_RETURN(const std::string to_name, context.NameOnePartition(table, to));
  SKEP_RETURN_IF_ERROR(fs::LimitAccess(context.environment.fs,
                                       PartitionDirectory(table.location, to_name),
                                       {PartitionDirectory(table.location, from_name)}));
  Query rows{.offset = name.offset, .from = Source{.name = name}};
  for (const Column& column : table.schema.columns)
    rows.items.push_back({{Expression::Kind::kName, name.offset, column.name}});
  rows.where = {Expression::Kind::kCall,
                name.offset,
                "and",
                {{Expression::Kind::kLiteral, name.offset, "true", {}, {TypeKind::kBoolean}}}};
  for (const PartitionTerm& term : from) {
    const Expression value{Expression::Kind::kCast,
                           name.offset,
                           "",
                           {term.value},
                           FindColumn(table.schema, term.column.text)->type};
    rows.where->arguments.push_back(
        term.value.text == kDefaultPartitionValue
            ? Expression{Expression::Kind::kCall, name.offset, "isnull", {term.column}}
            : Expression{Expression::Kind::kCall, name.offset, "=", {term.column, value}});
  }
  SKEP_RETURN_IF_ERROR(PlanAndRun(
      context, std::vector{Insert{.table = name, .partition = to, .query = std::move(rows)}}));
  return DropAtCommit(context, table, {from_name});
}

absl::Status RepairTransactional(Context& context,
                                 const Name& name,
                                 const client::TableInfo& table) {
  SKEP_ASSIGN_OR_RETURN(const auto partitions, context.MatchPartitions(table, {}));
  SKEP_ASSIGN_OR_RETURN(
      const auto outside,
      table::FindFilesOutsidePartitions(context.environment.fs, table.location, partitions));
  context.message = "nothing to repair";
  if (outside.empty()) return absl::OkStatus();
  return context.parser.ErrorAt(name.offset,
                                Printable(outside[0].path) +
                                    " is in no partition, and a transactional table gets its "
                                    "partitions from writes. " +
                                    table::kAdviceOnOutsideFiles,
                                ErrorReason::kNotSupported);
}

// The differences from the directories that are made good. The others give warnings.
struct Repairs {
  bool add = false;
  bool drop = false;
};

// Returns whether there was any.
absl::StatusOr<bool> RecoverWrites(Context& context, const Name& name, client::TableInfo table) {
  fs::FileSystem& fs = context.environment.fs;
  SKEP_ASSIGN_OR_RETURN(auto writes, client::FindUnfinishedWrites(fs, table));
  if (writes.empty()) return false;
  // The lock waits for the writers that are alive.
  SKEP_ASSIGN_OR_RETURN(table, LockTable(context, {name, true}));
  SKEP_ASSIGN_OR_RETURN(writes, client::FindUnfinishedWrites(fs, table));
  for (const client::UnfinishedWrite& write : writes) {
    SKEP_RETURN_IF_ERROR(TableOutput::Recover(context, table, write));
    context.environment.warn("the interrupted write in " + Printable(write.staging) +
                             (write.is_adding ? " has been finished" : " has been undone"));
  }
  SKEP_RETURN_IF_ERROR(context.transactions.EndStatement());
  return !writes.empty();
}

absl::Status ApplyAtCommit(Context& context,
                           const client::TableInfo& table,
                           const PartitionDifference& difference) {
  if (!context.transactions.in_block())
    return SetExternalPartitions(context, table, difference.unlisted, difference.missing);
  SKEP_RETURN_IF_ERROR(CheckWarehouseOf(context, table, difference.unlisted));
  context.transactions.AfterCommit([&session = context.session(), name = table.name, difference] {
    return Annotate(
        client::ChangePartitions(session, name, difference.unlisted, difference.missing),
        "the transaction is committed, but run MSCK on " + name.ToString() + " again");
  });
  return absl::OkStatus();
}

absl::Status Repair(Context& context, const Name& name, Repairs repairs) {
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.FinishWithTable(name));
  if (IsTransactional(table.kind)) return RepairTransactional(context, name, table);
  context.message = "nothing to repair: the table's partitions are found when it is read";
  if (repairs.add || repairs.drop) {
    SKEP_ASSIGN_OR_RETURN(const bool recovered, RecoverWrites(context, name, table));
    if (recovered) context.message = "repaired " + table.name.ToString();
  }
  if (!table.partitioned() || !HasCatalogPartitions(table.properties)) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(PartitionDifference difference, ComparePartitions(context, table));
  for (const std::string& one : difference.strays)
    context.environment.warn(Printable(one) + " is left out: it names no partition of the table");
  if (!repairs.add) {
    for (const StoredPartition& one : std::exchange(difference.unlisted, {}))
      context.environment.warn(Printable(one.name) + " is not in the catalog");
  }
  if (!repairs.drop) {
    for (const std::string& one : std::exchange(difference.missing, {}))
      context.environment.warn(Printable(one) + " has no directory");
  }
  SKEP_RETURN_IF_ERROR(CheckOneDirectoryEach(table, difference.unlisted));
  context.message = "added " + Counted(std::ssize(difference.unlisted), "partition") +
                    ", dropped " + std::to_string(difference.missing.size());
  return ApplyAtCommit(context, table, difference);
}

absl::StatusOr<std::vector<StoredPartition>> MatchExisting(Context& context,
                                                           const PartitionTerms& terms,
                                                           bool has_location,
                                                           client::TableInfo* table) {
  auto matching = context.MatchStoredPartitions(*table, terms);
  if (!has_location || ReasonOf(matching.status()) != ErrorReason::kMalformedDirectory)
    return matching;
  // The directory that is named like no partition may be the one to add.
  SKEP_RETURN_IF_ERROR(ListPartitionsInCatalog(context, *table));
  table->properties[std::string(kPartitionsProperty)] = "catalog";
  return context.MatchStoredPartitions(*table, terms);
}

}  // namespace

absl::Status AddPartitions(Context& context, const Name& name) {
  Parser& parser = context.parser;
  const bool if_not_exists = parser.Try("IF NOT EXISTS");
  const auto clauses = TakePartitions(parser, /*with_locations=*/true);
  SKEP_ASSIGN_OR_RETURN(client::TableInfo table, FinishAlter(context, name));
  SKEP_RETURN_IF_ERROR(context.At(name.offset, client::RefuseToChangeForeign(table)));
  const bool external = table.kind == TableKind::kExternal;
  std::vector<std::string> names;
  std::vector<StoredPartition> added;
  for (const auto& [terms, location, location_offset] : clauses) {
    SKEP_ASSIGN_OR_RETURN(const std::string partition, context.NameOnePartition(table, terms));
    const auto directory = PartitionLocation(table, location.value_or(partition));
    SKEP_RETURN_IF_ERROR(context.At(location_offset, directory.status()));
    SKEP_ASSIGN_OR_RETURN(const auto existing,
                          MatchExisting(context, terms, location.has_value(), &table));
    if (!external && location && *directory != PartitionDirectory(table.location, partition)) {
      return parser.ErrorAt(
          location_offset,
          "a partition of a transactional table lies below it; use LOAD DATA to copy files into it",
          ErrorReason::kNotSupported);
    }
    // A directory is a partition as soon as it is there, but in Hive it has yet to be added.
    const bool only_found = external && !HasCatalogPartitions(table.properties) &&
                            !existing.empty() && existing[0].storage == PartitionStorage();
    const bool moves = only_found && location &&
                       *directory != PartitionDirectory(table.location, existing[0].name);
    if (!existing.empty() && (if_not_exists || (only_found && !moves))) continue;
    if (!existing.empty()) return PartitionExists(context, terms, table, partition);
    names.push_back(partition);
    added.push_back({partition, {location ? *directory : ""}});
  }
  context.message = "added " + Counted(std::ssize(names), "partition");
  if (names.empty()) return absl::OkStatus();
  return external ? SetExternalPartitions(context, table, added)
                  : context.session().AddPartitions(table.name, names);
}

absl::Status DropPartitions(Context& context, const Name& name) {
  const bool if_exists = context.parser.Try("IF EXISTS");
  const auto clauses = TakePartitions(context.parser, /*with_locations=*/false);
  const bool purge = context.parser.Try("PURGE");
  SKEP_ASSIGN_OR_RETURN(client::TableInfo table, FinishAlter(context, name));
  SKEP_RETURN_IF_ERROR(context.At(name.offset, client::RefuseToChangeForeign(table)));
  auto locked = Transformed(clauses, &PartitionClause::terms);
  if (!IsTransactional(table.kind) || locked.size() > client::kMaxPartitionLocks)
    locked = {PartitionTerms()};
  SKEP_ASSIGN_OR_RETURN(table, LockSelected(context, name, locked));
  std::map<std::string, StoredPartition> by_name;
  for (const PartitionClause& clause : clauses) {
    SKEP_ASSIGN_OR_RETURN(const auto matching, context.MatchStoredPartitions(table, clause.terms));
    if (matching.empty())
      SKEP_RETURN_IF_ERROR(context.NothingToDrop("a partition that was named", if_exists));
    for (const StoredPartition& one : matching) by_name[one.name] = one;
  }
  context.message = "dropped " + Counted(std::ssize(by_name), "partition");
  std::vector<std::string> names;
  std::vector<StoredPartition> dropped;
  for (auto& [partition, stored] : by_name) {
    names.push_back(partition);
    dropped.push_back(std::move(stored));
  }
  if (names.empty()) return absl::OkStatus();
  if (table.kind == TableKind::kExternal)
    return DropExternalPartitions(context, table, dropped, purge);
  return DropAtCommit(context, table, names);
}

absl::Status RenamePartition(Context& context, const Name& name, const PartitionTerms& terms) {
  Parser& parser = context.parser;
  if (!parser.Try("RENAME TO")) parser.Expected("RENAME TO, SET, UPDATE STATISTICS or COMPACT");
  if (!parser.At("PARTITION")) parser.Expected("PARTITION");
  const PartitionTerms to = parser.TakePartitionFilter();
  SKEP_RETURN_IF_ERROR(FinishAlter(context, name).status());
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, LockTable(context, {name, true}));
  SKEP_RETURN_IF_ERROR(context.NameOnePartition(table, terms).status());
  SKEP_ASSIGN_OR_RETURN(const std::string to_name, context.NameOnePartition(table, to));
  SKEP_ASSIGN_OR_RETURN(const auto from, context.MatchStoredPartitions(table, terms));
  if (from.empty()) return context.NoSuchPartition(terms);
  SKEP_ASSIGN_OR_RETURN(const auto existing, context.MatchPartitions(table, to));
  if (!existing.empty()) return PartitionExists(context, to, table, to_name);
  SKEP_RETURN_IF_ERROR(CarryLoadRecords(context, table, from[0].name, to_name));
  SKEP_RETURN_IF_ERROR(table.kind == TableKind::kExternal
                           ? RenameExternalPartition(context, table, from[0], to_name)
                           : MoveRows(context, name, table, terms, from[0].name, to));
  context.message = "renamed " + Printable(from[0].name) + " to " + Printable(to_name);
  return absl::OkStatus();
}

absl::Status RepairTable(Context& context) {
  Parser& parser = context.parser;
  const bool repair = parser.Try("REPAIR");
  parser.Expect("TABLE");
  const Name name = parser.TakeName();
  const std::string_view mode =
      parser.TryOneOf({"ADD PARTITIONS", "DROP PARTITIONS", "SYNC PARTITIONS"});
  return Repair(context,
                name,
                {.add = repair && mode != "DROP PARTITIONS",
                 .drop = repair && !mode.empty() && mode != "ADD PARTITIONS"});
}

absl::Status RecoverPartitions(Context& context, const Name& name) {
  return Repair(context, name, {.add = true});
}

}  // namespace skep::sql
