#include <fnmatch.h>

#include <algorithm>

#include <absl/strings/str_replace.h>

#include "proto/hive/table_conversion.h"
#include "server/thrift/handler.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/hive_storage.h"

namespace skep::thrift {
namespace {

// Hive's patterns have "*" or ".*" for any text and "|" between alternatives.
bool MatchesPattern(const std::string& name, const std::string& pattern) {
  const std::string globs = absl::StrReplaceAll(AsciiLower(pattern), {{".*", "*"}});
  return globs.empty() || std::ranges::any_of(SplitText(globs, '|'), [&](std::string_view glob) {
           return ::fnmatch(std::string(glob).c_str(), name.c_str(), 0) == 0;
         });
}

absl::Status NoSuchDatabase(const std::string& name) {
  return MakeError(ErrorReason::kNoSuchDatabase,
                   "there is no database " + Printable(name),
                   {{"database", name}});
}

}  // namespace

std::string Handler::DatabaseLocation(Text name) const {
  return environment_.warehouse.empty() ? "" : fs::JoinPath(environment_.warehouse, name + ".db");
}

void Handler::get_databases(Strings& result, Text pattern) {
  const auto all = List<v1::ListDatabasesResponse>(v1::ListDatabasesRequest());
  for (const auto& database : all.databases()) {
    if (MatchesPattern(database.name(), DatabaseName(pattern))) result.push_back(database.name());
  }
}

void Handler::get_database(hive::Database& result, Text name) {
  const auto all = List<v1::ListDatabasesResponse>(v1::ListDatabasesRequest());
  const auto found = std::ranges::find(
      all.databases(), DatabaseName(name), [](const auto& database) { return database.name(); });
  if (found == all.databases().end()) Check(NoSuchDatabase(name));
  result.__set_name(found->name());
  result.__set_parameters({});
  if (!found->comment().empty()) result.__set_description(found->comment());
  const std::string location = DatabaseLocation(found->name());
  if (location.empty()) return;
  result.__set_locationUri(hive::LocationUri(location));
  // Trino creates no table in a database whose directory is missing, and says so if this fails.
  // A missing local root may be an unmounted one.
  if (fs::IsUri(location) || environment_.fs.Stat(environment_.warehouse).ok())
    environment_.fs.CreateDirectories(location).IgnoreError();
}

void Handler::create_database(const hive::Database& given) {
  v1::CreateDatabaseRequest request;
  request.set_name(DatabaseName(given.name));
  request.set_comment(given.description);
  if (!given.locationUri.empty() &&
      PathOfLocation(given.locationUri) != DatabaseLocation(request.name()))
    Unsupported("give a database a location", "leave it out");
  if (!Call<v1::CreateDatabaseResponse>(request).created())
    Check(MakeError(ErrorReason::kAlreadyExists, "database " + request.name() + " exists"));
}

void Handler::drop_database(Text name) {
  v1::DropDatabaseRequest request;
  request.set_name(DatabaseName(name));
  if (!Call<v1::DropDatabaseResponse>(request).dropped()) Check(NoSuchDatabase(name));
}

void Handler::get_table_meta(std::vector<hive::TableMeta>& result,
                             Text databases,
                             Text tables,
                             const Strings& types) {
  Strings names;
  get_databases(names, databases);
  for (const std::string& database : names) {
    v1::ListTablesRequest request;
    request.set_database(database);
    const auto all = List<v1::ListTablesResponse>(request);
    for (const v1::Table& table : all.tables()) {
      hive::TableMeta meta;
      meta.dbName = database;
      meta.tableName = table.name().table();
      meta.tableType = table.kind() == v1::TABLE_KIND_EXTERNAL ? "EXTERNAL_TABLE" : "MANAGED_TABLE";
      if (table.properties().contains("comment"))
        meta.__set_comments(table.properties().at("comment"));
      if (MatchesPattern(meta.tableName, tables) &&
          (types.empty() || std::ranges::count(types, meta.tableType) > 0))
        result.push_back(std::move(meta));
    }
  }
}

}  // namespace skep::thrift
