#include "server/access/definition_changes.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include <fmt/format.h>

#include "server/state/catalog/catalog.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"

#include "proto/skep/v1/admin_service.pb.h"
#include "proto/skep/v1/table_service.pb.h"
#include "proto/skep/v1/transaction_service.pb.h"

namespace skep::access {
namespace {

using Parts = DefinitionChanges::Parts;

Parts PartsOf(const std::string& location, const Properties& properties) {
  Parts parts = {{"location", location}};
  for (const auto& [key, value] : properties) parts["property " + key] = value;
  return parts;
}

Parts PartsOf(const DatabaseRow& database) {
  Parts parts = PartsOf(database.location, database.properties);
  parts.insert({{"owner", database.owner}, {"comment", database.comment}});
  return parts;
}

Parts PartsOf(const TableRow& table) {
  Parts parts = PartsOf(table.location, table.properties);
  parts.insert({{"name", table.name.ToString()},
                {"format", std::string(FileFormatName(table.format))},
                {"buckets", std::to_string(table.schema.bucketing.count)},
                {"query", table.view ? table.view->query : ""}});
  for (const auto* columns : {&table.schema.columns, &table.schema.partition_columns}) {
    for (const Column& column : *columns) {
      parts["column " + column.name] =
          column.type.ToString() + (column.comment.empty() ? "" : " COMMENT " + column.comment);
      std::string& order = parts["columns"];
      order += (order.empty() ? "" : ", ") + column.name;
    }
  }
  for (const TableConstraint& constraint : table.constraints)
    parts["constraint " + constraint.name] =
        constraint.expression.empty() ? JoinText(constraint.columns, ", ") : constraint.expression;
  return parts;
}

std::string Show(const Parts& parts, const std::string& name) {
  constexpr size_t kMaxBytes = 500;
  const auto found = parts.find(name);
  if (found == parts.end()) return "none";
  const std::string& value = found->second;
  std::string words = name.starts_with("property ") ? AsciiLower(name + value) : "";
  std::erase_if(words, [](char c) { return c == '.' || c == '_' || c == '-'; });
  for (const char* word : {"password",
                           "passwd",
                           "pwd",
                           "secret",
                           "token",
                           "credential",
                           "accesskey",
                           "accountkey",
                           "privatekey",
                           "apikey"}) {
    if (words.find(word) != words.npos) return "***";
  }
  const std::string shown = fs::PrintableLocation(value);
  return fmt::format("'{}'{}", shown.substr(0, kMaxBytes), shown.size() > kMaxBytes ? "..." : "");
}

void Compare(const std::string& owner,
             const Parts& before,
             const Parts& after,
             std::vector<std::string>& changes) {
  Parts differing;
  std::ranges::set_symmetric_difference(before, after, std::inserter(differing, differing.end()));
  for (const auto& [name, value] : differing) {
    changes.push_back(fmt::format(
        "{} {}: {} -> {}", owner, Printable(name), Show(before, name), Show(after, name)));
  }
}

}  // namespace

DefinitionChanges::DefinitionChanges(const google::protobuf::Message& request,
                                     const state::State& state) {
  const auto add = [&](const v1::TableName& given) {
    const TableName name{AsciiLower(given.database()), AsciiLower(given.table())};
    if (const TableRow* const table = state.catalog().FindTable(name))
      tables_.emplace(table->id, PartsOf(*table));
  };
  if (const auto* update = dynamic_cast<const v1::UpdateTableRequest*>(&request))
    add(update->name());
  if (const auto* set = dynamic_cast<const v1::SetTablePropertiesRequest*>(&request))
    add(set->name());
  if (const auto* move = dynamic_cast<const v1::MoveTableRequest*>(&request))
    add(move->move().table());
  if (const auto* commit = dynamic_cast<const v1::CommitTransactionRequest*>(&request)) {
    for (const v1::TableAlteration& alteration : commit->alterations()) add(alteration.table());
  }
  if (const auto* update = dynamic_cast<const v1::UpdateDatabaseRequest*>(&request)) {
    const std::string name = AsciiLower(update->name());
    databases_[name] = PartsOf(state.catalog().FindDatabase(name).value_or(DatabaseRow()));
  }
}

const std::string& DefinitionChanges::Describe(const state::State& state) {
  if (text_) return *text_;
  std::vector<std::string> changes;
  for (const auto& [id, before] : tables_) {
    if (const TableRow* const table = state.catalog().FindTable(id))
      Compare(before.at("name"), before, PartsOf(*table), changes);
  }
  for (const auto& [name, before] : databases_) {
    if (const std::optional<DatabaseRow> database = state.catalog().FindDatabase(name))
      Compare(name, before, PartsOf(*database), changes);
  }
  return text_.emplace(JoinText(changes, "; "));
}

}  // namespace skep::access
