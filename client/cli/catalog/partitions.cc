#include <string>
#include <vector>

#include "client/cli/arguments/resource.h"
#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/output/confirm.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "client/session/table_wire.h"
#include "client/table/table_partitions.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

struct NamedPartitions {
  TableName table;
  std::vector<std::string> names;
};

absl::StatusOr<NamedPartitions> ParsePartitions(const std::vector<std::string>& arguments) {
  NamedPartitions all;
  for (const std::string& argument : arguments) {
    SKEP_ASSIGN_OR_RETURN(const Resource resource, ParseResource(argument, Scope::kTable));
    if (resource.partition.empty() || (!all.names.empty() && resource.name() != all.table)) {
      return UsageError("give each partition as DB.TABLE/COLUMN=VALUE, all of the same table");
    }
    all.table = resource.name();
    all.names.push_back(resource.partition);
  }
  return all;
}

absl::Status PrintPartitions(Run& run, const std::string& verb, const NamedPartitions& partitions) {
  std::string text;
  for (const std::string& name : partitions.names) {
    text += verb + " " + partitions.table.ToString() + "/" + Printable(name) + "\n";
  }
  const Json reply = {{"table", partitions.table.ToString()},
                      {"partitions", partitions.names},
                      {"dryRun", run.global().dry_run}};
  return PrintReply(run, reply, text);
}

// Those of the partitions that are `filter` or lie below it.
v1::ListPartitionsResponse Below(const v1::ListPartitionsResponse& all, const std::string& filter) {
  v1::ListPartitionsResponse kept;
  for (const std::string& name : all.partitions()) {
    if (name == filter || name.starts_with(filter + "/")) kept.add_partitions(name);
  }
  return kept;
}

// The server knows only some of an external table's partitions.
absl::StatusOr<v1::ListPartitionsResponse> PartitionsOf(Run& run,
                                                        const TableName& name,
                                                        int64_t limit) {
  SKEP_ASSIGN_OR_RETURN(const auto described, run.Call(client::RequestForTable(name)));
  if (described.table().kind() != v1::TABLE_KIND_EXTERNAL) {
    v1::ListPartitionsRequest request;
    *request.mutable_table() = ProtoName(name);
    return run.List(request, limit);
  }
  SKEP_ASSIGN_OR_RETURN(const client::TableInfo table,
                        client::TableInfoFromProto(described.table()));
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  SKEP_ASSIGN_OR_RETURN(const auto txn,
                        session->Begin({.mode = client::TransactionMode::kReadOnly}));
  SKEP_ASSIGN_OR_RETURN(const auto all, client::PartitionsToRead(*txn->core(), run.io().fs, table));
  SKEP_RETURN_IF_ERROR(txn->Commit());
  v1::ListPartitionsResponse reply;
  for (const StoredPartition& partition : all) {
    if (!partition.name.empty()) reply.add_partitions(partition.name);
  }
  return reply;
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const ShowPartitions& options) {
  SKEP_ASSIGN_OR_RETURN(const Resource resource, ParseResource(options.table, Scope::kTable));
  const bool filtered = !resource.partition.empty();
  SKEP_ASSIGN_OR_RETURN(auto reply,
                        PartitionsOf(run, resource.name(), filtered ? 0 : run.global().limit));
  if (filtered) reply = Below(reply, resource.partition);
  if (const int64_t limit = run.global().limit; limit > 0 && reply.partitions_size() > limit) {
    auto& names = *reply.mutable_partitions();
    names.erase(names.begin() + limit, names.end());
    reply.set_next_page_token(*names.rbegin());
  }
  const auto make = [&](const TimeCells&) {
    Listing listing{.columns = {{"PARTITION"}}};
    for (const std::string& name : reply.partitions()) listing.rows.push_back({name});
    return listing;
  };
  SKEP_RETURN_IF_ERROR(PrintList(run, reply, {"partitions", make, nullptr, "no partitions"}));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const AddPartitions& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(const NamedPartitions partitions, ParsePartitions(options.resources));
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  SKEP_RETURN_IF_ERROR(session->AddPartitions(partitions.table, partitions.names));
  SKEP_RETURN_IF_ERROR(PrintPartitions(run, "added", partitions));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const DropPartitions& options) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  SKEP_ASSIGN_OR_RETURN(NamedPartitions partitions, ParsePartitions(options.resources));
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  auto& [table, names] = partitions;
  // Only what the question counts is dropped, even if more would match by then.
  if (run.global().dry_run || !run.global().yes) {
    SKEP_ASSIGN_OR_RETURN(names, session->DropPartitions(table, names, {}, /*dry_run=*/true));
  }
  if (!run.global().dry_run) {
    const std::string what =
        names.size() == 1 ? Printable(names.front()) : Counted(std::ssize(names), "partition");
    SKEP_ASSIGN_OR_RETURN(
        const Answer answer,
        Confirm(run, "Drop " + what + " of " + table.ToString() + " with all rows?"));
    if (answer == Answer::kNo) return Declined(run, "dropped");
    SKEP_ASSIGN_OR_RETURN(names, session->DropPartitions(table, names, run.lock_options()));
  }
  SKEP_RETURN_IF_ERROR(
      PrintPartitions(run, run.global().dry_run ? "would drop" : "dropped", partitions));
  return kDone;
}

}  // namespace skep::cli
