#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/catalog/filter_check.h"
#include "client/cli/catalog/table_text.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/cli/output/text_block.h"
#include "client/session/table_wire.h"
#include "client/table/row_constraints.h"
#include "proto/wire/catalog_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

// The server knows only some of an external table's partitions.
bool HasPartitionCount(const v1::Table& table) {
  return !table.partition_columns().empty() && table.kind() != v1::TABLE_KIND_EXTERNAL;
}

Listing MakeTables(const v1::ListTablesResponse& reply, const TimeCells& times) {
  Listing listing;
  listing.columns = {{"TABLE"},
                     {"KIND"},
                     {"FORMAT"},
                     {"PARTITIONS", false, true},
                     {"NEXT WRITE ID", false, true},
                     {"OPEN WRITES", false, true},
                     {"CREATED"},
                     {"ID", true, true},
                     {"LOCATION"}};
  for (const auto& table : reply.tables()) {
    listing.rows.push_back({TableOf(table.name()),
                            KindWord(table),
                            FormatWord(table),
                            HasPartitionCount(table) ? std::to_string(table.partition_count()) : "",
                            std::to_string(table.next_write_id()),
                            std::to_string(table.open_write_id_count()),
                            times.Show(table.create_time()),
                            std::to_string(table.table_id()),
                            table.location()});
  }
  return listing;
}

std::string ColumnsText(const google::protobuf::RepeatedPtrField<v1::Column>& columns) {
  return JoinText(columns, ", ", [](const auto& one) { return one.name() + " " + one.type(); });
}

std::string ConstraintText(const v1::Constraint& constraint) {
  std::string text = LowerWords(EnumWord(constraint.kind()));
  if (!constraint.columns().empty()) text += " (" + Joined(constraint.columns()) + ")";
  if (!constraint.expression().empty()) text += " " + Printable(constraint.expression());
  if (constraint.has_parent()) {
    text += fmt::format(
        " references {} ({})", TableOf(constraint.parent()), Joined(constraint.parent_columns()));
  }
  const absl::StatusOr<TableConstraint> known = wire::FromProto(constraint, "constraint");
  return known.ok() && client::IsEnforced(*known) ? text : text + ", not enforced";
}

Listing MakeDirectories(const v1::ListDirectoriesResponse& reply, const TimeCells& times) {
  Listing listing;
  listing.columns = {
      {"PARTITION"}, {"NAME"}, {"ROLE"}, {"SIZE", false, true}, {"FILES", false, true}, {"WHY"}};
  listing.name_column = 1;
  for (const auto& directory : reply.directories()) {
    listing.rows.push_back({directory.partition(),
                            directory.name(),
                            LowerWords(EnumWord(directory.role())),
                            times.ShowBytes(directory.bytes()),
                            std::to_string(directory.files()),
                            directory.reason()});
  }
  return listing;
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const ShowTables& options) {
  v1::ListTablesRequest request;
  request.set_with_views(true);
  if (!options.database.empty()) {
    SKEP_ASSIGN_OR_RETURN(Resource resource, ParseResource(options.database, Scope::kDatabase));
    request.set_database(resource.database);
  }
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.List(request, run.global().limit));
  const auto make = [&](const TimeCells& times) { return MakeTables(reply, times); };
  SKEP_RETURN_IF_ERROR(
      PrintList(run,
                reply,
                {"tables",
                 make,
                 nullptr,
                 options.database.empty() ? "no tables are registered" : "no tables match"}));
  if (reply.tables().empty()) WarnIfUnknown(run, options.database);
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const ShowTable& options) {
  SKEP_ASSIGN_OR_RETURN(TableName name, ParseTableArgument(options.table));
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(client::RequestForTable(name)));
  const auto& table = reply.table();
  TextBlock block;
  block.Add("table", TableOf(table.name()) + ", id " + std::to_string(table.table_id()));
  block.Add("kind", KindWord(table) + ", " + FormatWord(table));
  block.Add("location", table.location());
  block.Add("columns", ColumnsText(table.columns()));
  block.Add("partitioned by", ColumnsText(table.partition_columns()));
  if (HasPartitionCount(table)) block.Add("partitions", std::to_string(table.partition_count()));
  if (const auto& bucketing = table.bucketing(); bucketing.count() > 0) {
    block.Add("clustered by",
              fmt::format("{} into {} buckets", Joined(bucketing.columns()), bucketing.count()));
  }
  block.Add("created",
            TimesOf(run).Show(table.create_time()) + ", commit sequence " +
                std::to_string(table.created_seq()));
  block.Add("next write id",
            std::to_string(table.next_write_id()) + ", " +
                std::to_string(table.open_write_id_count()) + " open");
  if (table.adopted_txn_bound() != 0) {
    block.Add("adopted",
              "transactions up to " + std::to_string(table.adopted_txn_bound()) +
                  " are judged by the table");
  }
  if (table.has_view()) {
    block.Add(table.view().materialized() ? "materializes" : "query",
              Printable(table.view().query()));
  }
  for (const auto& one : table.constraints())
    block.Add("constraint " + one.name(), ConstraintText(one));
  for (const auto& [key, value] : SortedProperties(table)) block.Add("property " + key, value);
  SKEP_RETURN_IF_ERROR(PrintReply(run, reply, block.ToString()));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const ShowDeltas& options) {
  SKEP_ASSIGN_OR_RETURN(Resource resource, ParseResource(options.resource, Scope::kTable));
  v1::ListDirectoriesRequest request;
  *request.mutable_table() = ProtoName(resource.name());
  request.set_partition(resource.partition);
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(request));
  const auto make = [&](const TimeCells& times) { return MakeDirectories(reply, times); };
  SKEP_RETURN_IF_ERROR(PrintList(run, reply, {"directories", make, nullptr, "no directories"}));
  return kDone;
}

}  // namespace skep::cli
