#include <string>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/table_format.h"
#include "client/cli/arguments/text_file.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/catalog/table_text.h"
#include "client/cli/commands.h"
#include "client/cli/output/confirm.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/session/registration.h"
#include "client/session/table_info.h"
#include "client/session/table_wire.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive_type.h"
#include "storage/table/rows/row_keys.h"

namespace skep::cli {
namespace {

absl::StatusOr<std::vector<Column>> ColumnsOf(const std::string& option, const std::string& text) {
  absl::StatusOr<std::vector<Column>> columns = ParseColumns(text);
  if (!columns.ok()) return AsUsage(Annotate(columns.status(), option));
  return columns;
}

absl::StatusOr<Properties> ParseProperties(const std::vector<std::string>& pairs) {
  Properties properties;
  for (const std::string& pair : pairs) {
    const size_t equals = pair.find('=');
    if (equals == std::string::npos || equals == 0) {
      return UsageError(Printable(pair) + " is not KEY=VALUE", {{"field", "set"}});
    }
    properties[pair.substr(0, equals)] = pair.substr(equals + 1);
  }
  return properties;
}

// "created sales.orders (full acid, orc) at /w/sales.db/orders"
std::string Announce(const std::string& verb, const v1::Table& table) {
  return Printable(fmt::format("{} {} ({}, {}) at {}",
                               verb,
                               TableOf(table.name()),
                               KindWord(table),
                               FormatWord(table),
                               table.location())) +
         "\n";
}

// Returns the constraints, for which the request has no room.
absl::StatusOr<std::vector<TableConstraint>> FillFromDdl(const RegisterTable& options,
                                                         v1::RegisterTableRequest* request) {
  SKEP_ASSIGN_OR_RETURN(const std::string text, ReadTextFile(options.ddl_file));
  absl::StatusOr<client::TableSpec> spec = client::TableSpecFromDdl(text, options.convert);
  if (!spec.ok()) return Annotate(spec.status(), options.ddl_file);
  spec->inherited = true;
  SKEP_RETURN_IF_ERROR(client::SetDefinition(*spec, request));
  return spec->constraints;
}

// `reply` is that of RegisterTable or InspectTable.
template <class Response>
absl::Status PrintRegistered(Run& run, const std::string& verb, const Response& reply) {
  const v1::Table& table = reply.table();
  std::string text =
      fmt::format("{}next write id {}", Announce(verb, table), table.next_write_id());
  if (!table.partition_columns().empty())
    text += ", " + Counted(table.partition_count(), "partition");
  text += "\n";
  for (const std::string& note : reply.notes()) text += "note: " + Printable(note) + "\n";
  return PrintReply(run, reply, text);
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const CreateTable& options) {
  SKEP_ASSIGN_OR_RETURN(TableName name, ParseTableArgument(options.table));
  SKEP_ASSIGN_OR_RETURN(std::vector<Column> columns, ColumnsOf("--columns", options.columns));
  std::vector<Column> partition_columns;
  if (!options.partitioned_by.empty()) {
    SKEP_ASSIGN_OR_RETURN(partition_columns, ColumnsOf("--partitioned-by", options.partitioned_by));
  }
  Properties implied;
  SKEP_ASSIGN_OR_RETURN(const FileFormat format, ParseTableFormat(options.format, &implied));
  if (options.buckets > 0) implied.emplace(kBucketingVersionProperty, "2");
  if (!options.sorted_by.empty()) {
    implied.emplace(kSortedByProperty, options.sorted_by);
    SKEP_RETURN_IF_ERROR(AsUsage(table::RowKeys::SortOrderOf(columns, implied).status()));
  }
  client::TableSpec spec{.columns = client::ColumnSpecsOf(columns),
                         .partition_columns = client::ColumnSpecsOf(partition_columns),
                         .format = std::string(FileFormatName(format)),
                         .bucket_columns = options.clustered_by,
                         .bucket_count = static_cast<int32_t>(options.buckets)};
  SKEP_ASSIGN_OR_RETURN(spec.properties, ParseProperties(options.properties));
  spec.properties.merge(implied);
  v1::CreateTableRequest request;
  *request.mutable_name() = ProtoName(name);
  request.set_external(options.external);
  request.set_location(run.AbsolutePath(options.location));
  SKEP_RETURN_IF_ERROR(client::SetDefinition(spec, &request));
  SKEP_ASSIGN_OR_RETURN(client::Session* const session, run.session());
  SKEP_ASSIGN_OR_RETURN(const auto reply, session->impl().CallAfterPurge(request));
  SKEP_RETURN_IF_ERROR(PrintReply(run, reply, Announce("created", reply.table())));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const RegisterTable& options) {
  SKEP_ASSIGN_OR_RETURN(TableName name, ParseTableArgument(options.table));
  v1::InspectTableRequest inspect;
  v1::RegisterTableRequest& request = *inspect.mutable_request();
  *request.mutable_name() = ProtoName(name);
  request.set_location(run.AbsolutePath(options.directory));
  request.set_valid_write_ids(options.write_ids);
  request.set_valid_txns(options.txns);
  std::vector<TableConstraint> constraints;
  if (!options.ddl_file.empty()) {
    SKEP_ASSIGN_OR_RETURN(constraints, FillFromDdl(options, &request));
  }
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  if (run.global().dry_run) {
    SKEP_ASSIGN_OR_RETURN(const auto reply, client::CallInspect(*session, inspect));
    SKEP_RETURN_IF_ERROR(PrintRegistered(run, "would register", reply));
    return kDone;
  }
  SKEP_ASSIGN_OR_RETURN(auto reply, client::CallRegister(*session, request));
  SKEP_ASSIGN_OR_RETURN(const auto notes, client::StoreConstraints(*session, name, constraints));
  reply.mutable_notes()->Add(notes.begin(), notes.end());
  SKEP_RETURN_IF_ERROR(PrintRegistered(run, "registered", reply));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const SetProperties& options) {
  SKEP_ASSIGN_OR_RETURN(TableName name, ParseTableArgument(options.table));
  if (options.properties.empty() && options.unset.empty()) {
    return UsageError("nothing to change: give KEY=VALUE or --unset KEY",
                      {{"field", "properties"}});
  }
  SKEP_ASSIGN_OR_RETURN(const Properties set, ParseProperties(options.properties));
  // The option takes every word that follows it.
  for (size_t i = 1; i < options.unset.size(); ++i) {
    if (options.unset[i].find('=') == std::string::npos) continue;
    return UsageError("--unset takes only keys: to set a property, put " +
                      Printable(options.unset[i]) + " before it");
  }
  v1::SetTablePropertiesRequest request;
  *request.mutable_name() = ProtoName(name);
  request.mutable_set()->insert(set.begin(), set.end());
  request.mutable_unset()->Add(options.unset.begin(), options.unset.end());
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.Call(request));
  const Properties properties = SortedProperties(reply.table());
  std::string text = name.ToString() + (properties.empty() ? " has no properties" : " has");
  for (const auto& [key, value] : properties) text += "\n  " + Printable(key + "=" + value);
  SKEP_RETURN_IF_ERROR(PrintReply(run, reply, text + "\n"));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const DropTable& options) {
  SKEP_ASSIGN_OR_RETURN(TableName name, ParseTableArgument(options.table));
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  SKEP_ASSIGN_OR_RETURN(client::TableDescription table, session->GetTable(name));
  const std::string what = table.location.empty()
                               ? "the view " + name.ToString()
                               : name.ToString() +
                                     (options.purge ? " with all its files in "
                                                    : " from the catalog; its files stay in ") +
                                     Printable(table.location);
  if (run.global().dry_run) {
    run.io().out << "would drop " << what << "\n";
    return kDone;
  }
  SKEP_ASSIGN_OR_RETURN(Answer answer, Confirm(run, "Drop " + what + "?"));
  if (answer == Answer::kNo) return Declined(run, "dropped");
  SKEP_RETURN_IF_ERROR(session->DropTable(name, {options.purge, run.lock_options()}));
  const Json reply = {
      {"dropped", name.ToString()}, {"tableId", table.id.ToString()}, {"location", table.location}};
  SKEP_RETURN_IF_ERROR(PrintReply(run, reply, "dropped " + what + "\n"));
  if (options.purge && !table.location.empty())
    run.Say("the server removes them once older transactions have ended");
  return kDone;
}

}  // namespace skep::cli
