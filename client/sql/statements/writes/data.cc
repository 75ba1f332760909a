// SELECT, INSERT, UPDATE, DELETE and MERGE.

#include "client/sql/statements/writes/data.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "client/sql/statements/execution.h"
#include "client/sql/statements/external/external_files.h"
#include "client/sql/statements/scan_planning.h"
#include "client/sql/statements/statements.h"
#include "client/sql/statements/views/view_choice.h"
#include "client/sql/statements/writes/missed_writes.h"
#include "client/sql/statements/writes/write_locks.h"
#include "client/sql/translate/intervals.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/parquet/parquet_format.h"
#include "storage/format/value_text.h"
#include "storage/fs/location.h"

namespace skep::sql {
namespace {

absl::StatusOr<Plan> PlanDirectory(Context& context, Translator& translator, const Insert& insert) {
  SKEP_ASSIGN_OR_RETURN(Plan plan,
                        Prepare(context, translator, translator.TranslateInsert(insert)));
  for (size_t i = 0; i < plan.columns.size(); ++i) {
    Column& column = plan.columns[i];
    if (ContainsInterval(column.type))
      return context.parser.ErrorAt(insert.query.offset,
                                    "no file holds an interval; CAST it to a string");
    if (std::ranges::count(plan.columns, column.name, &Column::name) > 1)
      column.name = fmt::format("_col{}", i);
  }
  return plan;
}

// An external table without a name.
absl::StatusOr<client::TableInfo> DirectoryAsTable(const Context& context,
                                                   const Insert& insert,
                                                   const Plan& plan) {
  ddl::CreateTable directory = *insert.directory;
  directory.external = true;
  if (directory.format == FileFormat::kParquet &&
      !format::RefuseColumnKinds(plan.columns, {TypeKind::kTimestampLocalTz}, "").ok())
    directory.properties.emplace(format::kParquetTimestampProperty, "int64");
  const auto location = fs::NormalizeLocation(
      fs::AbsoluteLocation(context.environment.working_directory, directory.location));
  SKEP_RETURN_IF_ERROR(context.At(insert.table.offset, location.status()));
  return client::TableInfo{{.kind = TableKind::kExternal,
                            .format = directory.format,
                            .location = *location,
                            .schema = {plan.columns},
                            .properties = directory.RegistryProperties()}};
}

constexpr char kReplacesOwnRows[] =
    "this would replace the rows that the statement has just written; use INSERT INTO";

// Checks what each branch of a multi-insert writes before the first one runs, because external
// files are not undone if a later branch is refused.
class BranchTargets {
 public:
  absl::Status AddDirectory(Context& context, const Insert& insert, const Plan& plan) {
    SKEP_ASSIGN_OR_RETURN(const auto table, DirectoryAsTable(context, insert, plan));
    return AddFiles(context, insert, table, "");
  }

  absl::Status Add(Context& context, const Insert& insert, const client::TableInfo& table) {
    SKEP_ASSIGN_OR_RETURN(const auto partition, context.NamePartition(table, insert.partition));
    if (partition && !filled_.emplace(table.name.ToString(), *partition).second && insert.overwrite)
      return context.parser.ErrorAt(insert.table.offset, kReplacesOwnRows);
    return table.kind == TableKind::kExternal ? AddFiles(context, insert, table, partition)
                                              : absl::OkStatus();
  }

 private:
  absl::Status AddFiles(Context& context,
                        const Insert& insert,
                        const client::TableInfo& table,
                        const std::optional<std::string>& partition) {
    const Place place = fs::Locate(context.environment.fs,
                                   PartitionDirectory(table.location, partition.value_or("")));
    const auto is_lost = [&](const std::pair<TableName, Place>& earlier) {
      return (insert.directory || earlier.first != table.name) && place.Holds(earlier.second);
    };
    const bool replaces = insert.overwrite || insert.directory;
    if (replaces && std::ranges::any_of(written_, is_lost))
      return context.parser.ErrorAt(insert.table.offset, kReplacesOwnRows);
    written_.emplace_back(table.name, place);
    if (!replaces || table.partitioned()) return absl::OkStatus();
    return CheckMayReplace(context, table, {table.location}).status();
  }

  std::set<std::pair<std::string, std::string>> filled_;  // tables and static partitions
  std::vector<std::pair<TableName, Place>> written_;
};

absl::StatusOr<std::vector<Plan>> PlanInserts(Context& context,
                                              const std::vector<Insert>& inserts,
                                              SharedRows& shared) {
  TranslateOptions options = context.DefaultOptions();
  if (inserts.size() > 1) {
    options.store = [&](const Translator& of, const Relation& rows, const std::string& name) {
      return shared.Add(of, rows, name);
    };
  }
  Translator translator(context.engine, context.parser.text(), std::move(options));
  std::vector<Plan> plans;
  BranchTargets targets;
  for (const Insert& insert : inserts) {
    if (insert.directory) {
      SKEP_ASSIGN_OR_RETURN(plans.emplace_back(), PlanDirectory(context, translator, insert));
      if (inserts.size() == 1) continue;
      SKEP_RETURN_IF_ERROR(targets.AddDirectory(context, insert, plans.back()));
      continue;
    }
    SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.FinishWithTable(insert.table));
    SKEP_RETURN_IF_ERROR(CheckWritable(context, insert.table, table));
    SKEP_ASSIGN_OR_RETURN(plans.emplace_back(),
                          Prepare(context, translator, translator.TranslateInsert(insert, table)));
    if (inserts.size() == 1) continue;
    SKEP_RETURN_IF_ERROR(targets.Add(context, insert, table));
  }
  return plans;
}

absl::StatusOr<Plan> PlanChange(Context& context, const Change& change) {
  const Name& name = change.target.name;
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, context.FinishWithTable(name));
  SKEP_RETURN_IF_ERROR(CheckWritable(context, name, table));
  if (!HasRowIds(table.kind)) {
    return context.parser.ErrorAt(
        name.offset,
        table.name.ToString() + (IsTransactional(table.kind) ? " is insert-only" : " is external") +
            "; use INSERT OVERWRITE to change its rows",
        ErrorReason::kOperationNotAllowed);
  }
  Translator translator = context.NewTranslator();
  return Prepare(context, translator, translator.TranslateChange(change));
}

absl::StatusOr<std::string> RunInsert(Context& context,
                                      const Insert& insert,
                                      const Plan& plan,
                                      const SharedRows& shared) {
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table,
                        insert.directory ? DirectoryAsTable(context, insert, plan)
                                         : context.FinishWithTable(insert.table));
  SKEP_ASSIGN_OR_RETURN(const std::optional<std::string> partition,
                        context.NamePartition(table, insert.partition));
  if (insert.if_not_exists) {
    if (!partition)
      return context.parser.ErrorAt(insert.table.offset,
                                    "IF NOT EXISTS needs a value for each partition column");
    SKEP_ASSIGN_OR_RETURN(const auto existing, context.MatchPartitions(table, insert.partition));
    if (!existing.empty()) return "the partition exists; nothing was written";
  }
  const auto kind = insert.overwrite ? client::WriteKind::kOverwrite : client::WriteKind::kInsert;
  std::vector<std::string> read;
  const auto note = [&](const Plan& part) {
    if (insert.directory) return AddDirectoriesRead(context, part, read);
    NoteSources(context, part, table);
  };
  note(plan);
  std::ranges::for_each(shared.plans(), note);
  SKEP_ASSIGN_OR_RETURN(const auto output,
                        TableOutput::Open(context, table, kind, partition, read));
  SKEP_ASSIGN_OR_RETURN(const int64_t rows, WriteRows(context, plan, *output));
  context.changed_rows = context.changed_rows.value_or(0) + rows;
  return Counted(rows, "row") + (insert.directory ? " written" : " inserted");
}

absl::StatusOr<std::string> RunChange(Context& context, const Change& change, const Plan& plan) {
  constexpr const char* kVerbs[] = {" updated", " deleted", " inserted"};
  if (const auto* target = context.FindTemporary(context.Qualify(change.target.name)))
    NoteSources(context, plan, *target);
  SKEP_ASSIGN_OR_RETURN(const std::vector<int64_t> counts, ChangeRows(context, plan, change));
  std::vector<std::string> parts;
  for (size_t i = 0; i < counts.size(); ++i) {
    context.changed_rows = context.changed_rows.value_or(0) + counts[i];
    parts.push_back(Counted(counts[i], "row") + kVerbs[static_cast<int>(change.actions[i].kind)]);
  }
  return JoinText(parts, ", ");
}

}  // namespace

absl::StatusOr<std::vector<Plan>> PlanAll(Context& context,
                                          const DataStatement& statement,
                                          SharedRows& shared,
                                          std::vector<std::string>* notes) {
  if (const auto* inserts = std::get_if<std::vector<Insert>>(&statement))
    return PlanInserts(context, *inserts, shared);
  std::vector<Plan> plans;
  const auto* query = std::get_if<Query>(&statement);
  SKEP_ASSIGN_OR_RETURN(
      plans.emplace_back(),
      query ? PlanQuery(context, *query, notes) : PlanChange(context, std::get<Change>(statement)));
  return plans;
}

absl::Status PlanAndRun(Context& context, const DataStatement& statement) {
  SharedRows shared(context);
  SKEP_ASSIGN_OR_RETURN(const std::vector<Plan> plans, PlanAll(context, statement, shared));
  SKEP_RETURN_IF_ERROR(shared.Fill());
  if (std::holds_alternative<Query>(statement)) return SendRows(context, plans[0]);
  for (size_t i = 0; i < plans.size(); ++i) {
    const auto* change = std::get_if<Change>(&statement);
    const bool has_written = context.wrote_external;
    const absl::StatusOr<std::string> message =
        change ? RunChange(context, *change, plans[i])
               : RunInsert(context, std::get<std::vector<Insert>>(statement)[i], plans[i], shared);
    if (!message.ok() && has_written)
      return Annotate(message.status(), "the external files of the earlier branches stay written");
    SKEP_RETURN_IF_ERROR(message.status());
    context.message += (i > 0 ? ", " : "") + *message;
  }
  return absl::OkStatus();
}

absl::Status InsertGivenRows(Context& context) {
  const Name name = context.parser.TakeName();
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table, LockTable(context, {.table = name}));
  SKEP_RETURN_IF_ERROR(CheckWritable(context, name, table));
  SKEP_ASSIGN_OR_RETURN(const auto output,
                        TableOutput::Open(context, table, client::WriteKind::kInsert));
  SKEP_RETURN_IF_ERROR(output->statement().Insert(*context.given_rows));
  SKEP_ASSIGN_OR_RETURN(const client::WriteResult result, output->Finish());
  context.changed_rows = result.inserted;
  context.message = Counted(result.inserted, "row") + " inserted";
  return absl::OkStatus();
}

absl::Status ExecuteDataStatement(Context& context) {
  const DataStatement statement = context.parser.TakeDataStatement();
  if (std::holds_alternative<Query>(statement)) {
    SKEP_RETURN_IF_ERROR(context.parser.Finish());
    SKEP_RETURN_IF_ERROR(PlanAndRun(context, statement));
    return context.transactions.EndQuery();
  }
  std::vector<Written> written = WrittenBy(statement);
  // A statement that is its own transaction starts again if its snapshot has become outdated.
  constexpr int kMaxAttempts = 5;
  for (int attempt = 1; true; ++attempt) {
    const auto locks = LockForWriting(context, written);
    absl::Status status =
        locks.ok() ? CheckMissedWrites(context, statement, *locks) : locks.status();
    if (status.ok()) status = PlanAndRun(context, statement);
    if (status.ok()) status = context.transactions.EndStatement();
    const ErrorReason reason = ReasonOf(status);
    const bool outdated =
        reason == ErrorReason::kSnapshotTooOld || reason == ErrorReason::kWriteConflict;
    if (!outdated || written.empty() || context.wrote_external || context.transactions.in_block() ||
        attempt == kMaxAttempts)
      return status;
    context.transactions.Fail();
    if (reason == ErrorReason::kSnapshotTooOld) context.transactions.set_pins_all(true);
    // It has written to a partition that it had not locked in time.
    for (Written& one : written) one.whole_table |= reason == ErrorReason::kWriteConflict;
    context.message.clear();
    context.changed_rows.reset();
  }
}

}  // namespace skep::sql
