// CREATE, ALTER and DROP DATABASE.

#include <algorithm>

#include <fmt/format.h>

#include "client/ddl/create_table.h"
#include "client/session/definitions.h"
#include "client/sql/statements/statements.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::sql {

absl::Status CreateDatabase(Context& context) {
  Parser& parser = context.parser;
  const bool if_not_exists = parser.Try("IF NOT EXISTS");
  const size_t offset = parser.offset();
  const std::string name = parser.TakeIdentifier("a database");
  const std::string comment = parser.Try("COMMENT") ? parser.TakeString("the comment") : "";
  if (parser.At("LOCATION") || parser.At("MANAGEDLOCATION")) {
    parser.Fail(parser.offset(),
                "SQL sets no location for a database; give its tables a LOCATION",
                ErrorReason::kNotSupported);
  }
  Properties properties;
  if (parser.Try("WITH DBPROPERTIES"))
    parser.Check(ddl::TakeProperties(parser.tokens(), &properties));
  SKEP_RETURN_IF_ERROR(parser.Finish());
  const absl::Status status = client::CreateDatabase(context.session(), name, comment, properties);
  if (if_not_exists && ReasonOf(status) == ErrorReason::kAlreadyExists) return absl::OkStatus();
  context.message = "created the database " + name;
  return context.At(offset, status);
}

absl::Status AlterDatabase(Context& context) {
  Parser& parser = context.parser;
  const size_t offset = parser.offset();
  const std::string name = parser.TakeIdentifier("a database");
  Properties properties;
  std::string owner;
  if (!parser.TryOneOf({"SET OWNER USER", "SET OWNER ROLE", "SET OWNER GROUP"}).empty()) {
    owner = parser.Check(parser.tokens().ExpectNameAsWritten("the owner"));
  } else {
    if (!parser.Try("SET DBPROPERTIES")) parser.Expected("SET DBPROPERTIES or SET OWNER");
    parser.Check(ddl::TakeProperties(parser.tokens(), &properties));
  }
  SKEP_RETURN_IF_ERROR(parser.Finish());
  context.message = "altered the database " + name;
  return context.At(offset, client::ChangeDatabase(context.session(), name, properties, owner));
}

absl::Status DropDatabase(Context& context) {
  Parser& parser = context.parser;
  const bool if_exists = parser.Try("IF EXISTS");
  const size_t offset = parser.offset();
  const std::string name = parser.TakeIdentifier("a database");
  const bool cascade = parser.TryOneOf({"CASCADE", "RESTRICT"}) == "CASCADE";
  if (name == Settings().database) parser.Fail(offset, "the default database cannot be dropped");
  SKEP_RETURN_IF_ERROR(parser.Finish());
  SKEP_ASSIGN_OR_RETURN(auto tables, context.session().ListTables(name));
  if (!cascade && !tables.empty()) {
    return parser.ErrorAt(
        offset,
        fmt::format(
            "{} has {}; CASCADE drops them too", name, Counted(std::ssize(tables), "table")),
        ErrorReason::kOperationNotAllowed);
  }
  // Those that only read another table's files go first, or the files would stay.
  std::stable_partition(tables.begin(), tables.end(), [](const client::TableDescription& table) {
    return !IsTrue(table.properties, kPurgeProperty);
  });
  for (const client::TableDescription& table : tables)
    SKEP_RETURN_IF_ERROR(DropWithFiles(context, table.name, /*purge=*/false));
  const absl::Status status = context.session().DropDatabase(name);
  context.message = status.ok() ? "dropped the database " + name : "";
  return absl::IsNotFound(status) && (if_exists || !tables.empty()) ? absl::OkStatus() : status;
}

}  // namespace skep::sql
