#include "client/metastore/view_references.h"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/strings/escaping.h>
#include <nlohmann/json.hpp>

#include "client/ddl/token_stream.h"
#include "client/metastore/fence.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/table.h"

namespace skep::client {
namespace {

struct ViewQuery {
  std::string text;
  std::string database;  // of a name without one
  bool is_trinos = false;
};

// Trino stores "/* Presto View: BASE64 */", or "Materialized View", with JSON in it.
absl::StatusOr<ViewQuery> TrinoQueryOf(const hive::Table& view) {
  const std::vector<std::string_view> words = SplitText(view.viewOriginalText, ' ');
  std::string decoded;
  if (words.size() > 2) absl::Base64Unescape(std::string(words[words.size() - 2]), &decoded);
  nlohmann::json json = nlohmann::json::parse(decoded, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object() || !json["originalSql"].is_string())
    return MakeError(ErrorReason::kInvalidRequest, "its definition is not in Trino's form");
  ViewQuery query{json["originalSql"],
                  json["schema"].is_string() ? json["schema"].get<std::string>() : "",
                  true};
  std::ranges::replace(query.text, '\\', ' ');  // it escapes nothing in Trino's strings
  return query;
}

// Spark leaves names as they were written, and records the current database.
ViewQuery HiveQueryOf(const hive::Table& view) {
  ViewQuery query{view.viewExpandedText.empty() ? view.viewOriginalText : view.viewExpandedText,
                  view.dbName};
  for (const char* key : {"view.default.database", "view.catalogAndNamespace.part.1"}) {
    if (view.parameters.contains(key)) query.database = view.parameters.at(key);
  }
  return query;
}

bool IsOneOf(const ddl::Token& token, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view word) { return token.IsWord(word); });
}

// Follows only as much of the grammar as the three dialects share, and passes over the rest.
class TableFinder {
 public:
  TableFinder(const ViewQuery& query, std::vector<ddl::Token> tokens)
      : query_(query), in_(query.text, std::move(tokens)) {}

  std::set<TableName> Run() && {
    for (ddl::Token last; in_.Peek().kind != ddl::TokenKind::kEnd;) {
      const ddl::Token token = in_.Take();
      Step(last, token);
      last = token;
    }
    return std::move(found_);
  }

 private:
  enum class Clause { kOther, kWith, kFrom };
  // One for each open bracket.
  struct Scope {
    Clause clause = Clause::kOther;
    bool takes_from = false;   // as an argument, like EXTRACT
    std::string defined = {};  // by WITH, which hides a table only after the definition
    std::set<std::string> hidden = {};
  };

  void Step(const ddl::Token& last, const ddl::Token& token) {
    const bool is_due = std::exchange(name_is_due_, false);
    Scope& scope = scopes_.back();
    if (token.IsSymbol('(') || token.IsSymbol('[')) {
      name_is_due_ = is_due;
      scopes_.push_back({is_due ? Clause::kFrom : Clause::kOther,
                         IsOneOf(last, {"EXTRACT", "OVERLAY", "SUBSTRING", "TRIM"})});
    } else if ((token.IsSymbol(')') || token.IsSymbol(']')) && scopes_.size() > 1) {
      scopes_.pop_back();
      if (!in_.Peek().IsWord("AS")) scopes_.back().hidden.insert(scopes_.back().defined);
    } else if (token.IsSymbol(',')) {
      name_is_due_ = scope.clause != Clause::kOther;
    } else if (token.IsWord("WITH") && (last.kind == ddl::TokenKind::kEnd || last.IsSymbol('('))) {
      in_.TryWords({"RECURSIVE"});
      scope.clause = Clause::kWith;
      name_is_due_ = true;
    } else if (IsOneOf(token, {"FROM", "JOIN", "TABLE"})) {
      if (scope.takes_from || (token.IsWord("FROM") && last.IsWord("DISTINCT"))) return;
      scope.clause = Clause::kFrom;
      name_is_due_ = true;
    } else if (IsOneOf(token, {"SELECT", "VALUES", "WHERE", "GROUP", "HAVING", "ORDER", "UNION"}) ||
               (IsOneOf(token, {"CLUSTER", "DISTRIBUTE", "SORT"}) && in_.Peek().IsWord("BY")) ||
               (token.IsWord("WINDOW") && in_.Peek(1).IsWord("AS")) ||
               (token.IsWord("LATERAL") && in_.Peek().IsWord("VIEW"))) {
      scope.clause = Clause::kOther;
    } else if (is_due && scope.clause == Clause::kWith) {
      scope.defined = AsciiLower(token.text);
    } else if (is_due) {
      TakeTable(token);
    }
  }

  void TakeTable(const ddl::Token& first) {
    std::vector<std::string> parts = {AsciiLower(first.text)};
    while (in_.TrySymbol('.')) parts.push_back(AsciiLower(in_.Take().text));
    const auto hides = [&](const Scope& scope) { return scope.hidden.contains(parts[0]); };
    if (in_.Peek().IsSymbol('(') || (parts.size() == 1 && std::ranges::any_of(scopes_, hides)))
      return;
    if (parts.size() == 1) parts.insert(parts.begin(), query_.database);
    // Hive's third part is one of Iceberg's tables of metadata, which Trino writes after a '$'.
    if (parts.size() > 2 && (query_.is_trinos || parts[0] == "spark_catalog"))
      parts.erase(parts.begin());
    if (const auto name = MakeTableName(parts[0], parts[1].substr(0, parts[1].find('$')));
        name.ok())
      found_.insert(*name);
  }

  const ViewQuery& query_;
  ddl::TokenStream in_;
  std::vector<Scope> scopes_{1};
  bool name_is_due_ = false;
  std::set<TableName> found_;
};

}  // namespace

bool IsTrinoView(const hive::Table& view) { return view.parameters.contains("presto_view"); }

absl::StatusOr<std::set<TableName>> TablesReadByView(const hive::Table& view) {
  std::set<TableName> tables;
  for (const std::string& text : view.creationMetadata.tablesUsed) {
    if (const auto source = ParseTableName(text); source.ok()) tables.insert(*source);
  }
  if (!tables.empty()) return tables;
  SKEP_ASSIGN_OR_RETURN(const ViewQuery query,
                        IsTrinoView(view) ? TrinoQueryOf(view) : HiveQueryOf(view));
  SKEP_ASSIGN_OR_RETURN(auto tokens, ddl::Tokenize(query.text));
  return TableFinder(query, std::move(tokens)).Run();
}

absl::StatusOr<std::map<TableName, absl::StatusOr<hive::Table>>> ReadAllViews(
    hive::MetastoreClient& metastore) {
  SKEP_ASSIGN_OR_RETURN(const auto all,
                        metastore.ListTablesOfTypes({"VIRTUAL_VIEW", "MATERIALIZED_VIEW"}));
  std::map<std::string, std::vector<TableName>> by_database;
  for (const TableName& name : all) by_database[name.database].push_back(name);
  std::map<TableName, absl::StatusOr<hive::Table>> views;
  for (const auto& [database, names] : by_database) {
    absl::StatusOr<std::vector<hive::Table>> found = metastore.GetTables(names);
    if (absl::IsUnavailable(found.status())) return found.status();
    if (!found.ok()) {
      for (const TableName& name : names) views.emplace(name, found.status());
      continue;
    }
    for (const hive::Table& view : *found) {
      if (WithFence(view, "").tableType == view.tableType)
        views.emplace(TableName{database, AsciiLower(view.tableName)}, view);
    }
  }
  return views;
}

}  // namespace skep::client
