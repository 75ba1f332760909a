#include <string>

#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "storage/base/status_macros.h"

namespace skep::cli {
namespace {

Listing MakeDatabases(const v1::ListDatabasesResponse& reply) {
  Listing listing;
  listing.columns = {{"DATABASE"}, {"TABLES", false, true}, {"COMMENT"}};
  for (const auto& database : reply.databases()) {
    listing.rows.push_back(
        {database.name(), std::to_string(database.table_count()), database.comment()});
  }
  return listing;
}

absl::StatusOr<std::string> DatabaseToChange(Run& run, const std::string& text) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  return AsUsage(MakeDatabaseName(text));
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const ShowDatabases& /*options*/) {
  SKEP_ASSIGN_OR_RETURN(const auto reply, run.List(v1::ListDatabasesRequest(), run.global().limit));
  const auto make = [&](const TimeCells&) { return MakeDatabases(reply); };
  SKEP_RETURN_IF_ERROR(PrintList(run, reply, {"databases", make, nullptr, "no databases"}));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const CreateDatabase& options) {
  SKEP_ASSIGN_OR_RETURN(const std::string name, DatabaseToChange(run, options.database));
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  SKEP_RETURN_IF_ERROR(session->CreateDatabase(name, options.comment));
  SKEP_RETURN_IF_ERROR(PrintReply(run, {{"created", name}}, "created database " + name + "\n"));
  return kDone;
}

absl::StatusOr<int> RunCommand(Run& run, const DropDatabase& options) {
  SKEP_ASSIGN_OR_RETURN(const std::string name, DatabaseToChange(run, options.database));
  SKEP_ASSIGN_OR_RETURN(client::Session * session, run.session());
  SKEP_RETURN_IF_ERROR(session->DropDatabase(name));
  SKEP_RETURN_IF_ERROR(PrintReply(run, {{"dropped", name}}, "dropped database " + name + "\n"));
  return kDone;
}

}  // namespace skep::cli
