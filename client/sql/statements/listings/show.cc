// The SHOW statements that list databases, tables and functions.

#include <fnmatch.h>

#include <algorithm>
#include <set>

#include "client/session/session_impl.h"
#include "client/sql/statements/statements.h"
#include "client/sql/translate/functions.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"

namespace skep::sql {
namespace {

// [LIKE] 'pattern', in which % or * is any text, _ any character, and | separates alternatives.
std::function<bool(const std::string&)> TakePattern(Parser& parser) {
  std::string pattern = parser.Try("LIKE") || parser.AtString()
                            ? AsciiLower(parser.TakeString("a pattern in quotes"))
                            : "*";
  for (size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] == '%') pattern[i] = '*';
    if (pattern[i] == '_') pattern[i] = '?';
    if (pattern[i] == '\\') ++i;
  }
  return [pattern](const std::string& name) {
    return std::ranges::any_of(SplitText(pattern, '|'), [&](std::string_view alternative) {
      return fnmatch(std::string(alternative).c_str(), name.c_str(), 0) == 0;
    });
  };
}

}  // namespace

absl::StatusOr<std::vector<client::TableDescription>> TakeTableFilter(Context& context) {
  Parser& parser = context.parser;
  const bool named = !parser.TryOneOf({"IN", "FROM"}).empty();
  const size_t offset = parser.offset();
  const std::string database =
      named ? parser.TakeIdentifier("a database") : context.settings.database;
  const auto matches = TakePattern(parser);
  SKEP_RETURN_IF_ERROR(parser.Finish());
  SKEP_RETURN_IF_ERROR(context.CheckDatabase(database, offset));
  SKEP_ASSIGN_OR_RETURN(auto tables, context.session().ListTables(database));
  for (const TableName& name : context.transactions.temporary().tables()->Names()) {
    const auto place = std::ranges::lower_bound(tables, name, {}, &client::TableDescription::name);
    if (name.database == database && (place == tables.end() || place->name != name))
      tables.insert(place, {.name = name});
  }
  std::erase_if(tables,
                [&](const client::TableDescription& table) { return !matches(table.name.table); });
  return tables;
}

absl::Status DescribeDatabase(Context& context) {
  const bool extended = context.parser.Try("EXTENDED");
  const size_t offset = context.parser.offset();
  const std::string name = context.parser.TakeIdentifier("a database");
  SKEP_RETURN_IF_ERROR(context.parser.Finish());
  SKEP_RETURN_IF_ERROR(context.CheckDatabase(name, offset));
  v1::ListDatabasesRequest request;
  request.set_name(name);
  SKEP_ASSIGN_OR_RETURN(auto found, context.session().impl().Call(std::move(request)));
  if (found.databases().empty()) found.add_databases();  // `default` need not be stored
  const auto& database = found.databases(0);
  if (!extended) return context.Emit({"db_name", "comment"}, {{name, database.comment()}});
  const Properties sorted(database.properties().begin(), database.properties().end());
  const std::string pairs =
      JoinText(sorted, ", ", [](const auto& one) { return one.first + "=" + one.second; });
  return context.Emit({"db_name", "comment", "location", "owner_name", "parameters"},
                      {{name,
                        database.comment(),
                        database.location(),
                        database.owner(),
                        pairs.empty() ? "" : "{" + pairs + "}"}});
}

absl::Status ShowDatabases(Context& context) {
  const auto matches = TakePattern(context.parser);
  SKEP_RETURN_IF_ERROR(context.parser.Finish());
  SKEP_ASSIGN_OR_RETURN(const auto databases, context.session().ListDatabases());
  std::set<std::string> names = {Settings().database};
  for (const client::DatabaseDescription& database : databases) names.insert(database.name);
  std::erase_if(names, std::not_fn(matches));
  return context.EmitLines("database_name", {names.begin(), names.end()});
}

absl::Status ShowTables(Context& context) {
  SKEP_ASSIGN_OR_RETURN(const auto tables, TakeTableFilter(context));
  const auto name_of = [](const client::TableDescription& table) { return table.name.table; };
  return context.EmitLines("tab_name", Transformed(tables, name_of));
}

absl::Status ShowFunctions(Context& context) {
  const auto matches = TakePattern(context.parser);
  SKEP_RETURN_IF_ERROR(context.parser.Finish());
  std::vector<std::string> names = FunctionTable::Get().Names();
  for (const auto& [name, macro] : context.settings.macros)
    names.insert(std::ranges::lower_bound(names, name), name);
  std::erase_if(names, std::not_fn(matches));
  return context.EmitLines("function", names);
}

}  // namespace skep::sql
