#include <string>

#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/print.h"
#include "storage/base/status_macros.h"

namespace skep::cli {
namespace {

Listing MakeDatabases(const Json& databases, const TimeCells& /*times*/) {
  Listing listing;
  listing.columns = {{"DATABASE"}, {"TABLES", false, true}, {"COMMENT"}};
  for (const Json& database : databases) {
    listing.rows.push_back(
        {Text(database, "name"), Text(database, "tableCount"), Text(database, "comment")});
  }
  return listing;
}

absl::StatusOr<std::string> DatabaseToChange(Run& run, const std::string& text) {
  SKEP_RETURN_IF_ERROR(CheckReplyOutput(run));
  absl::StatusOr<std::string> name = MakeDatabaseName(text);
  if (!name.ok()) return AsUsage(name.status());
  return name;
}

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const ShowDatabases& /*options*/) {
  SKEP_ASSIGN_OR_RETURN(const std::string answer,
                        run.List("TableService.ListDatabases", "{}", run.global().limit));
  SKEP_ASSIGN_OR_RETURN(const Json reply, ParseReply(answer));
  SKEP_RETURN_IF_ERROR(
      PrintList(run, reply, {"databases", MakeDatabases, nullptr, "no databases"}));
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
