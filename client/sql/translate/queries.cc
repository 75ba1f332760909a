// The queries of Translator: SELECT, VALUES and set operations.

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/sql/kernels/java_regex.h"
#include "client/sql/syntax/limits.h"
#include "client/sql/syntax/literals.h"
#include "client/sql/translate/casts.h"
#include "client/sql/translate/functions.h"
#include "client/sql/translate/translator.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"

namespace skep::sql {
namespace {

// Empty if the item gives its column no name.
std::string NameOf(const SelectItem& item, const Value& result) {
  const Expression& value = item.value;
  if (!item.aliases.empty()) return item.aliases[0];
  if (value.kind == Expression::Kind::kName || value.kind == Expression::Kind::kField)
    return value.text;
  const bool ends_with_unit = (value.IsCall("+") || value.IsCall("-")) &&
                              !value.arguments.empty() &&
                              value.arguments.back().kind == Expression::Kind::kBareInterval;
  return ends_with_unit && !IsTemporal(result.type) ? value.arguments.back().text : "";
}

// Whether all of `name` matches. Both are in lower case.
absl::StatusOr<bool> MatchesColumnPattern(const std::string& pattern, const std::string& name) {
  // That has turned \D into \d. Hive refuses a backslash too.
  if (pattern.find('\\') != std::string::npos)
    return absl::InvalidArgumentError("it takes no backslash; use a class such as [0-9]");
  SKEP_RETURN_IF_ERROR(JavaRegex::Get(pattern).status());
  SKEP_ASSIGN_OR_RETURN(const auto regex, JavaRegex::Get("^(?:" + pattern + ")$"));
  regex->Start(name);
  return regex->Next();
}

// Rewrites SELECT explode(a) FROM t as a lateral view.
Query GeneratorAsLateralView(Query query) {
  constexpr char kAlias[] = "#generated";
  SelectItem& item = query.items[0];
  Source view{
      .kind = Source::Kind::kLateralView, .name = {.offset = item.value.offset}, .alias = kAlias};
  if (query.from) view.inputs.push_back(*std::move(query.from));
  view.columns = std::exchange(item.aliases, {});
  view.expression = std::exchange(item.value, {Expression::Kind::kStar, view.name.offset, kAlias});
  query.from = std::move(view);
  return query;
}

}  // namespace

std::string Translator::DirectionSql(const OrderKey& key) {
  moves_nulls_ |= !key.nulls_first && !options_.nulls_last;
  const bool nulls_first = key.nulls_first.value_or(key.descending == options_.nulls_last);
  return std::string(key.descending ? " DESC" : "") +
         (nulls_first ? " NULLS FIRST" : " NULLS LAST");
}

std::vector<Column> Relation::ResultColumns() const {
  return Transformed(columns, [](const auto& one) { return Column{one.name, one.value.type}; });
}

absl::StatusOr<Plan> Translator::MakePlan(const Relation& relation) const {
  SKEP_RETURN_IF_ERROR(status_);
  return Plan{relation.WholeSql(), relation.ResultColumns(), scans_};
}

std::string Translator::SelectList(const std::vector<NamedValue>& columns) {
  std::string sql;
  for (size_t i = 0; i < columns.size(); ++i) {
    sql += fmt::format("{}{} AS c{}", i > 0 ? ", " : "", columns[i].value.sql, i);
  }
  return sql;
}

Relation Translator::TranslateTable(const TableName& name) {
  const From from = TranslateScan({}, FindTable({name.database, name.table}));
  Relation relation;
  for (const ScopeColumn& column : from.columns) {
    if (column.visibility == ScopeColumn::Visibility::kNormal)
      relation.columns.push_back({column.name, column.value});
  }
  relation.sql = "SELECT " + SelectList(relation.columns) + " FROM " + from.sql;
  return relation;
}

Relation Translator::TranslateQuery(const Query& query) {
  return WithShared(TranslateQuery(query, nullptr));
}

Relation Translator::TranslateQuery(const Query& query, Scope* outer) {
  const Budget::Level level(budget_, At(query.offset), /*is_query=*/true);
  budget_.AddSource(At(query.offset));
  if (!status_.ok()) return {};
  if (query.limit) ++unstable_;
  const size_t enclosing = common_tables_.size();
  for (const Source& definition : query.with) common_tables_.push_back(&definition);
  Relation relation;
  if (query.kind != Query::Kind::kSelect) {
    relation = query.kind == Query::Kind::kValues ? TranslateValues(query, outer)
                                                  : TranslateSetOperation(query, outer);
    const From result = AsSubquery(relation, {});
    for (size_t i = 0; i < result.columns.size(); ++i)
      relation.columns[i].value = result.columns[i].value;
    relation.sql = "SELECT " + SelectList(relation.columns) + " FROM " + result.sql;
    Scope scope{result.columns, outer};
    TranslateOrder(query, scope, &relation);
  } else if (const Expression& first = query.items[0].value;
             query.items.size() == 1 && first.kind == Expression::Kind::kCall &&
             IsGenerator(first.text)) {
    relation = TranslateSelect(GeneratorAsLateralView(query), outer);
  } else {
    relation = TranslateSelect(query, outer);
  }
  common_tables_.resize(enclosing);
  budget_.AddColumns(At(query.offset), relation.columns.size());
  return relation;
}

Relation Translator::TranslateSelect(const Query& query, Scope* outer) {
  const size_t first_scan = scans_.size();
  const From from = query.from ? TranslateSource(*query.from, outer) : From{"(SELECT 1)"};
  Scope rows{from.columns, outer};
  for (const ScopeColumn& column : from.columns) {
    if (column.null_extended) rows.null_extended.insert(column.table);
  }
  std::string clauses = " FROM " + from.sql + " WHERE " + NewRowsFilter(from);
  if (query.where)
    clauses += " AND " + TranslateFilter(*query.where, rows, first_scan, scans_.size());

  Scope scope{from.columns, outer, &query};
  clauses += TranslateGroupBy(query, from, scope);
  Relation relation{.columns = TranslateItems(query, scope)};
  scope.aliases = relation.columns;
  std::string having = query.having ? TranslateCondition(*query.having, scope) : "";
  const std::string qualify = query.qualify ? TranslateCondition(*query.qualify, scope) : "";
  TranslateOrder(query, scope, &relation);
  // A call that ignores its argument, such as typeof, may have taken the only aggregate away.
  // The same text in a subquery proves nothing.
  const std::string items = SelectList(relation.columns);
  const std::string text = items + having;
  const bool may_be_gone = text.find(scope.last_aggregate) == std::string::npos ||
                           text.find("SELECT ") != std::string::npos;
  if (scope.has_aggregate && query.group_by.empty() && may_be_gone)
    having = "count(*) >= 0" + (query.having ? " AND (" + having + ")" : "");
  if (!having.empty()) clauses += " HAVING " + having;
  if (query.qualify) clauses += " QUALIFY " + qualify;
  relation.sql = (query.distinct ? "SELECT DISTINCT " : "SELECT ") + items + clauses;

  relation.grouped = scope.has_aggregate || query.having || !query.group_by.empty() ||
                     !query.grouping_sets.empty();
  relation.windowed = scope.has_window;
  relation.group_keys = std::move(scope.group_keys);
  if (relation.grouped && !scope.ungrouped.empty()) {
    const auto& [offset, column] = scope.ungrouped[0];
    At(offset).Fail("column `" + column + "` must be in GROUP BY or inside an aggregate function");
  }
  // A filter on the result must not remove rows before these have seen them.
  if (relation.grouped || relation.windowed || query.limit) {
    for (NamedValue& column : relation.columns) {
      column.value.origin.reset();
      column.value.partitions.reset();
    }
  }
  return relation;
}

bool Translator::IsColumnPattern(const SelectItem& item, const Scope& scope) const {
  if (!options_.column_patterns || !open_views_.empty() || !item.aliases.empty()) return false;
  const Expression& value = item.value;
  const bool qualified =
      value.kind == Expression::Kind::kField &&
      value.arguments[0].kind == Expression::Kind::kName &&
      std::ranges::count(scope.columns, value.arguments[0].text, &ScopeColumn::table) > 0;
  return (qualified || value.kind == Expression::Kind::kName) &&
         std::ranges::any_of(value.text, [](char c) { return absl::ascii_ispunct(c) && c != '_'; });
}

std::vector<const Translator::ScopeColumn*> Translator::MatchColumns(const Expression& item,
                                                                     const Scope& scope) {
  using Visibility = ScopeColumn::Visibility;
  const Site site = At(item.offset);
  const bool star = item.kind == Expression::Kind::kStar;
  const std::string table = star ? item.text : item.arguments.empty() ? "" : item.arguments[0].text;
  if (!star) session_feature_ = "a pattern of columns";
  std::vector<const ScopeColumn*> matching;
  for (const ScopeColumn& column : scope.columns) {
    if (table.empty() ? column.visibility != Visibility::kNormal
                      : column.table != table || column.visibility == Visibility::kVirtual)
      continue;
    const absl::StatusOr<bool> matches =
        star ? absl::StatusOr<bool>(true) : MatchesColumnPattern(item.text, column.name);
    if (!matches.ok()) site.Fail("the pattern is not valid: " + MessageOf(matches.status()));
    if (matches.value_or(false)) matching.push_back(&column);
  }
  if (matching.empty()) {
    site.Fail(!star           ? "no column matches the pattern `" + item.text + "`"
              : table.empty() ? "* needs a FROM clause"
                              : "`" + table + "` is not in the FROM clause");
  }
  return matching;
}

std::vector<NamedValue> Translator::TranslateItems(const Query& query, Scope& scope) {
  std::vector<NamedValue> items;
  std::vector<std::pair<size_t, const Expression*>> unnamed;
  for (const SelectItem& item : query.items) {
    const Expression& value = item.value;
    const size_t before = items.size();
    if (item.aliases.size() > 1) At(value.offset).Fail("an expression takes one alias");
    if (value.kind != Expression::Kind::kStar && !IsColumnPattern(item, scope)) {
      const size_t volatile_calls = scope.volatile_calls;
      Value result = Translate(value, scope);
      items.push_back({NameOf(item, result), std::move(result)});
      if (items.back().name.empty()) unnamed.emplace_back(before, &value);
      if (scope.volatile_calls > volatile_calls) scope.volatile_items.insert(before);
      continue;
    }
    if (before > kMaxColumns) break;  // the caller refuses the query
    for (const ScopeColumn* column : MatchColumns(value, scope)) {
      items.push_back({column->name, column->value});
      if (!scope.group_keys.contains(column->value.sql))
        scope.ungrouped.emplace_back(value.offset, column->name);
    }
  }
  std::set<std::string> taken;
  if (!unnamed.empty())
    std::ranges::transform(items, std::inserter(taken, taken.end()), &NamedValue::name);
  for (const auto& [position, value] : unnamed) {
    const std::string column = CastColumn(*value, scope);
    items[position].name =
        !column.empty() && taken.insert(column).second ? column : fmt::format("_c{}", position);
  }
  return items;
}

std::string Translator::CastColumn(const Expression& cast, const Scope& scope) {
  if (cast.kind != Expression::Kind::kCast) return "";
  const Expression& operand = cast.arguments[0];
  const bool qualified =
      operand.kind == Expression::Kind::kField &&
      operand.arguments[0].kind == Expression::Kind::kName &&
      std::ranges::count(scope.columns, operand.arguments[0].text, &ScopeColumn::table) > 0;
  return qualified || operand.kind == Expression::Kind::kName ? operand.text : "";
}

std::string Translator::TranslateGroupBy(const Query& query, const From& from, Scope& scope) {
  Scope rows{from.columns, scope.outer};
  std::vector<std::string> keys;
  for (const std::vector<Expression>* list : {&query.group_by, &query.set_keys}) {
    for (const Expression& key : *list) {
      const size_t position = PositionOf(key).value_or(0);
      const bool names_item = position >= 1 && position <= query.items.size();
      keys.push_back(Translate(names_item ? query.items[position - 1].value : key, rows).sql);
      scope.group_keys.insert(keys.back());
    }
  }
  std::vector<std::string> sets;
  std::map<std::string_view, size_t> numbers;
  std::vector<size_t> first_equal;
  first_equal.reserve(keys.size());
  for (const std::string& key : keys)
    first_equal.push_back(numbers.emplace(key, first_equal.size()).first->second);
  std::set<std::set<size_t>> seen;  // Hive computes a repeated set once
  for (const GroupingSet& set : query.grouping_sets) {
    std::set<size_t> distinct;
    for (const size_t key : set) distinct.insert(first_equal[key]);
    if (!seen.insert(distinct).second) continue;
    sets.push_back("(" + JoinText(distinct, ", ", [&](size_t key) { return keys[key]; }) + ")");
    budget_.AddText(At(query.offset), sets.back().size());
    if (!status_.ok()) return "";
  }
  if (!sets.empty()) return " GROUP BY GROUPING SETS (" + JoinText(sets, ", ") + ")";
  return keys.empty() ? "" : " GROUP BY " + JoinText(keys, ", ");
}

std::string Translator::NewRowsFilter(const From& from) {
  std::vector<std::string> tests;
  std::set<size_t> changed;
  for (const ScopeColumn& column : from.columns) {
    if (column.name != kRowIdColumns[0] || !column.value.origin) continue;
    const size_t scan = column.value.origin->scan;
    const auto ids = options_.new_write_ids.find(scans_[scan].table.name);
    if (ids == options_.new_write_ids.end()) continue;
    changed.insert(scan);
    for (const auto& [first, last] : ids->second.intervals()) {
      tests.push_back(fmt::format("{} BETWEEN {} AND {}", column.value.sql, first, last));
    }
  }
  if (changed.size() == 1) {
    TableScan& scan = scans_[*changed.begin()];
    scan.min_write_id = options_.new_write_ids.at(scan.table.name).intervals()[0].first;
  }
  return tests.empty() ? "true" : "(" + JoinText(tests, " OR ") + ")";
}

void Translator::TranslateOrder(const Query& query, Scope& scope, Relation* relation) {
  const std::vector<NamedValue>& columns = relation->columns;
  scope.prefer_aliases = true;
  std::string& sql = relation->order_and_limit;
  for (const OrderKey& key : query.order_by) {
    const Site site = At(key.value.offset);
    std::optional<size_t> position = PositionOf(key.value);
    const auto alias = std::ranges::find(scope.aliases, key.value.text, &NamedValue::name);
    if (key.value.kind == Expression::Kind::kName && alias != scope.aliases.end())
      position = alias - scope.aliases.begin() + 1;
    const std::string value = position ? "" : Translate(key.value, scope).sql;
    for (size_t i = 0; i < columns.size() && !position; ++i) {
      if (columns[i].value.sql == value) position = i + 1;
    }
    if (position && (*position < 1 || *position > columns.size())) {
      site.Fail("the query has " + Counted(std::ssize(columns), "column") + ", numbered from 1");
    }
    if (!position && query.distinct)
      site.Fail("with DISTINCT, ORDER BY takes only selected columns");
    relation->ordered_by_columns &= position.has_value();
    sql += (sql.empty() ? " ORDER BY " : ", ") + (position ? std::to_string(*position) : value) +
           DirectionSql(key);
  }
  if (query.limit) sql += fmt::format(" LIMIT {} OFFSET {}", *query.limit, query.skip);
}

Relation Translator::TranslateValues(const Query& query,
                                     Scope* outer,
                                     std::span<const Column> targets,
                                     const client::TableInfo* table) {
  const std::vector<ScopeColumn> none;
  Scope scope{none, outer};
  std::vector<std::vector<Value>> columns(targets.empty() ? query.rows[0].size() : targets.size());
  for (const std::vector<Expression>& row : query.rows) {
    if (row.size() != columns.size()) {
      At(row[0].offset)
          .Fail(fmt::format("this row has {}, but needs {}{}",
                            Counted(std::ssize(row), "value"),
                            columns.size(),
                            targets.empty()
                                ? ", like the first"
                                : ", for " + JoinText(targets, ", ", [](const Column& one) {
                                    return one.name;
                                  })));
      return {};
    }
    for (size_t i = 0; i < row.size(); ++i) {
      columns[i].push_back(targets.empty() ? Translate(row[i], scope)
                                           : TranslateAssigned(row[i], targets[i], *table, scope));
    }
  }
  Relation relation;
  for (std::vector<Value>& column : columns) {
    const auto parameters = targets.empty() ? ParametersOf(column) : nullptr;
    column = Unify(At(query.offset), std::move(column));
    relation.columns.push_back(
        {fmt::format("col{}", relation.columns.size() + 1),
         {.type = column[0].type, .untyped = column[0].untyped, .parameters = parameters}});
  }
  for (size_t row = 0; row < query.rows.size(); ++row) {
    relation.sql += row == 0 ? "VALUES " : ", ";
    for (size_t i = 0; i < columns.size(); ++i)
      relation.sql += (i == 0 ? "(" : ", ") + columns[i][row].sql;
    relation.sql += ")";
  }
  return relation;
}

Relation Translator::TranslateSetOperation(const Query& query, Scope* outer) {
  std::vector<From> inputs;
  for (const Query& input : query.inputs) {
    if (!inputs.empty() && !query.set_operator.starts_with("UNION"))
      budget_.AddJoin(At(input.offset), /*inner=*/false);
    inputs.push_back(AsSubquery(TranslateQuery(input, outer), {}));
    if (inputs.back().columns.size() == inputs[0].columns.size()) continue;
    At(input.offset)
        .Fail(fmt::format("each query of {} needs {}",
                          query.set_operator,
                          Counted(std::ssize(inputs[0].columns), "column")));
    return {};
  }
  Relation relation;
  std::vector<std::vector<Value>> lists(inputs.size());
  for (size_t column = 0; column < inputs[0].columns.size(); ++column) {
    std::vector<Value> values =
        Transformed(inputs, [&](const From& input) { return input.columns[column].value; });
    const auto parameters =
        query.set_operator.starts_with("UNION") ? ParametersOf(values) : values[0].parameters;
    values = Unify(At(query.offset), std::move(values));
    for (size_t i = 0; i < inputs.size(); ++i) lists[i].push_back(values[i]);
    relation.columns.push_back(
        {inputs[0].columns[column].name,
         {.type = values[0].type, .untyped = values[0].untyped, .parameters = parameters}});
  }
  std::vector<std::string> selects;
  for (size_t i = 0; i < inputs.size(); ++i)
    selects.push_back(fmt::format("SELECT {} FROM {}", ListSql(lists[i]), inputs[i].sql));
  // DuckDB takes quadratic time for a long chain.
  const std::string separator = " " + query.set_operator + " ";
  relation.sql = query.set_operator.starts_with("EXCEPT")
                     ? JoinText(selects, separator)
                     : JoinInGroups(std::move(selects), separator, "SELECT * FROM (", ")");
  return relation;
}

}  // namespace skep::sql
