// The expressions of Translator: names, calls and subqueries.

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "client/sql/syntax/limits.h"
#include "client/sql/translate/casts.h"
#include "client/sql/translate/conversions.h"
#include "client/sql/translate/functions.h"
#include "client/sql/translate/intervals.h"
#include "client/sql/translate/translator.h"
#include "client/sql/translate/tuples.h"
#include "storage/base/counted.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/format/literal.h"
#include "storage/format/value_text.h"

namespace skep::sql {
namespace {

std::string AdviceForUnknownFunction(std::string_view name) {
  // The names in other dialects, and Hive's form.
  constexpr std::pair<std::string_view, std::string_view> kForeignFunctions[] = {
      {"now getdate sysdate", "current_timestamp"},
      {"today curdate", "current_date"},
      {"ifnull", "coalesce(a, b)"},
      {"len", "length(text)"},
      {"strpos", "instr(text, part)"},
      {"random", "rand()"},
      {"array_agg", "collect_list(value)"},
      {"string_agg group_concat listagg", "concat_ws(',', collect_list(text))"},
      {"date_trunc", "trunc(day, 'MM') or floor_hour(time)"},
      {"strftime to_char", "date_format(time, 'yyyy-MM-dd')"}};
  for (const auto& [names, form] : kForeignFunctions) {
    if (std::ranges::count(SplitText(names, ' '), name) > 0) return "write " + std::string(form);
  }
  return "see SHOW FUNCTIONS";
}

// Whether the scan would judge rows as DuckDB does. The column may have been widened for the
// comparison, so a value need not be one of its type.
bool CanPushDown(const client::Condition& condition, const TableScan& scan) {
  if (condition.comparison == client::Comparison::kIsNull && scan.null_extended) return false;
  const auto column = std::ranges::find(scan.columns, condition.column, &Column::name);
  if (column == scan.columns.end()) return false;
  const HiveType& type = column->type;
  return std::ranges::all_of(condition.values, [&](const std::string& value) {
    return format::ParseLiteral(value, type, Strictness::kPlain) &&
           !(type.kind == TypeKind::kChar && value.ends_with(' '));
  });
}

// An outer join puts NULLs in the place of the rows that are left out. If those would pass the
// test, every partition is needed.
std::string SelectPartitions(const PartitionSource& source,
                             const std::string& test,
                             const TableScan& scan) {
  std::string query =
      fmt::format("SELECT {} FROM {} WHERE {}", IdentifierSql(kRowIdColumns[2]), source.sql, test);
  if (scan.null_extended) {
    query += fmt::format(
        " OR EXISTS (SELECT 1 FROM (SELECT 1) LEFT JOIN {} ON false WHERE {})", source.sql, test);
  }
  return query;
}

Value TranslateLiteral(const Site& site, const Expression& literal) {
  Scalar value;
  if (Convert({.text = literal.text}, {TypeKind::kString}, literal.type, &value, TimeZone()) !=
      Computed::kValue) {
    return site.Fail("'" + Printable(literal.text) + "' is not a valid " + literal.type.ToString());
  }
  return MakeLiteral(literal.type, std::move(value));
}

std::string ArityMessage(const std::string& name, const Function& function) {
  const auto least = static_cast<int64_t>(function.min_arguments);
  if (function.min_arguments == function.max_arguments)
    return name + " takes " + Counted(least, "argument");
  if (function.max_arguments == kAnyNumber)
    return name + " takes at least " + Counted(least, "argument");
  return fmt::format("{} takes {} to {} arguments", name, least, function.max_arguments);
}

// Returns what is wrong with the form of the call, or an empty string.
std::string CheckCall(const Expression& call, const Function& function, size_t arguments) {
  if (arguments < function.min_arguments || arguments > function.max_arguments) {
    return ArityMessage(call.text, function);
  }
  if (call.distinct && function.kind != FunctionKind::kAggregate)
    return call.text + " does not take DISTINCT";
  if (!call.window && function.kind == FunctionKind::kWindow)
    return call.text + " needs an OVER clause";
  if (call.window && function.kind < FunctionKind::kAggregate)
    return call.text + " is not a window function";
  return "";
}

void AddConjuncts(const Expression& condition, std::set<const Expression*>* conjuncts) {
  conjuncts->insert(&condition);
  if (!condition.IsCall("and")) return;
  for (const Expression& operand : condition.arguments) AddConjuncts(operand, conjuncts);
}

// FALSE and 1 = 0, with which tools ask for the columns of a query.
bool IsNeverTrue(const Expression& condition) {
  const std::vector<Expression>& operands = condition.arguments;
  if (condition.IsCall("and")) return std::ranges::any_of(operands, IsNeverTrue);
  if (condition.kind == Expression::Kind::kLiteral)
    return condition.type.kind == TypeKind::kBoolean && AsciiLower(condition.text) == "false";
  const auto is_digit = [](const Expression& one) {
    return one.kind == Expression::Kind::kLiteral && one.type.kind == TypeKind::kInt &&
           one.text.size() == 1;
  };
  return condition.IsCall("=") && std::ranges::all_of(operands, is_digit) &&
         operands.front().text != operands.back().text;
}

// Whether Hive would join on `left = right`, where both are nested values.
bool AreJoinKeys(const Value& left, const Value& right, std::set<std::string> excluded) {
  const auto is_new = [&](const std::string& table) { return excluded.insert(table).second; };
  return !left.tables.empty() && !right.tables.empty() &&
         std::ranges::all_of(left.tables, is_new) && std::ranges::all_of(right.tables, is_new);
}

// Whether a part of ON, which reads `tables`, is something other than AND or a pair of keys.
bool IsJoinFilter(const Expression& part, const std::set<std::string>& tables) {
  return !part.IsCall("and") && !((part.IsCall("=") || part.IsCall("<=>")) && tables.size() > 1);
}

// DuckDB computes a condition before the join unless it has a column of each side.
std::string ForEachPairSql(const Value& condition, const Value& left, const Value& right) {
  return fmt::format("(CASE WHEN ({} IS NULL AND {} IS NULL) IS NOT NULL THEN {} END)",
                     left.sql,
                     right.sql,
                     condition.sql);
}

// Whether the result can depend on the order in which threads deliver the rows.
bool DependsOnRowOrder(const Expression& call, const Function& function, const Value& result) {
  if (function.kind < FunctionKind::kAggregate) return false;
  const bool rounds = IsFloating(result.type) && call.text != "min" && call.text != "max";
  return call.window || rounds || call.text.starts_with("collect_");
}

}  // namespace

Value Translator::Translate(const Expression& expression, Scope& scope) {
  const Site site = At(expression.offset);
  const Budget::Level level(budget_, site);
  if (!status_.ok()) return UntypedNull();
  const int64_t variables = variables_;
  const int64_t nonlocal = nonlocal_;
  const auto tables = std::ssize(tables_read_);
  const size_t ungrouped = scope.ungrouped.size();
  const size_t volatile_calls = scope.volatile_calls;
  const size_t carriers = carriers_.size();
  Value value = TranslateNode(expression, scope);
  if (value.literal && expression.kind == Expression::Kind::kLiteral &&
      text_.substr(std::min(expression.offset, text_.size())).starts_with('?'))
    value.parameters =
        std::make_shared<const Parameters>(Parameters{{{value.type, *value.literal}}});
  if (carriers_.size() > carriers) {
    value.parameters = ParametersOf(std::span(carriers_).subspan(carriers), /*computes=*/true);
    carriers_.resize(carriers);
  }
  if (value.parameters) carriers_.push_back({.parameters = value.parameters});
  value.constant = variables_ == variables;
  value.local = nonlocal_ == nonlocal;
  const bool reads_only_partition =
      !value.constant && partition_run_.begin <= variables && partition_run_.end == variables_;
  value.partitions = reads_only_partition ? partition_run_.source : nullptr;
  if (value.partitions && value.type.kind == TypeKind::kBoolean)
    value.selects = {{value.partitions, value.sql}};
  if (!value.type.children.empty())
    value.tables = {tables_read_.begin() + tables, tables_read_.end()};
  if (scope.in_join && scope.volatile_calls > volatile_calls &&
      scope.conjuncts.contains(&expression) &&
      IsJoinFilter(expression, {tables_read_.begin() + tables, tables_read_.end()})) {
    value.sql = ForEachPairSql(value, scope.columns.front().value, scope.columns.back().value);
  }
  if (scope.group_keys.contains(value.sql)) {
    scope.ungrouped.resize(ungrouped);
    // DuckDB finds keys by their syntax tree, which its parser changes under NOT, AND and OR.
    if (std::exchange(scope.volatile_calls, volatile_calls) > volatile_calls)
      value.sql = Expand("{0}", {value}, value.type).sql;
  }
  if (expression.kind == Expression::Kind::kCall || expression.kind == Expression::Kind::kCast) {
    budget_.AddCall(site, value);
  } else {
    budget_.AddText(site, expression.query ? 0 : value.sql.size());
  }
  return value;
}

std::vector<Value> Translator::TranslateAll(const std::vector<Expression>& expressions,
                                            Scope& scope) {
  return Transformed(expressions, [&](const Expression& one) { return Translate(one, scope); });
}

Value Translator::TranslateNode(const Expression& expression, Scope& scope) {
  const Site site = At(expression.offset);
  switch (expression.kind) {
    case Expression::Kind::kNull:
      return UntypedNull();
    case Expression::Kind::kLiteral:
      return TranslateLiteral(site, expression);
    case Expression::Kind::kName:
      return TranslateName(expression, scope);
    case Expression::Kind::kField:
      return TranslateField(expression, scope);
    case Expression::Kind::kStar:
      return site.Fail("* is allowed only in a SELECT list, count(*) and hash(*)");
    case Expression::Kind::kCall:
      return TranslateCall(expression, scope);
    case Expression::Kind::kCast:
      return Cast(site, Translate(expression.arguments[0], scope), expression.type);
    case Expression::Kind::kInterval:
    case Expression::Kind::kBareInterval:
      return MakeInterval(site, Translate(expression.arguments[0], scope), expression.text);
    default:
      return TranslateSubquery(expression, scope);
  }
}

std::string Translator::TranslateCondition(const Expression& condition, Scope& scope) {
  return AsCondition(At(condition.offset), Translate(condition, scope)).sql;
}

std::string Translator::TranslateFilter(const Expression& condition,
                                        Scope& scope,
                                        size_t first,
                                        size_t end) {
  AddConjuncts(condition, &scope.conjuncts);
  const Value value = AsCondition(At(condition.offset), Translate(condition, scope));
  for (const auto& [scan, implied] : value.implies) {
    if (scan >= first && scan < end && CanPushDown(implied, scans_[scan]))
      scans_[scan].where.push_back(implied);
  }
  for (const auto& [source, test] : value.selects) {
    if (source->scan >= first && source->scan < end)
      scans_[source->scan].partition_queries.push_back(
          SelectPartitions(*source, test, scans_[source->scan]));
  }
  if (!IsNeverTrue(condition)) return value.sql;
  for (const ScopeColumn& column : scope.columns) {
    const std::optional<ScanCondition>& origin = column.value.origin;
    if (origin && origin->scan >= first && origin->scan < end)
      scans_[origin->scan].needs_rows = false;
  }
  return value.sql;
}

std::optional<Value> Translator::FindColumn(const Expression& at,
                                            const std::string& table,
                                            Scope& scope,
                                            const std::string& database) {
  for (Scope* level = &scope; level != nullptr; level = level->outer) {
    ++level->lookups;
    const ScopeColumn* found = nullptr;
    for (const ScopeColumn& column : level->columns) {
      const bool visible = table.empty() ? column.visibility != ScopeColumn::Visibility::kQualified
                                         : column.table == table;
      if (!visible || column.name != at.text) continue;
      if (!database.empty() && column.database != database) continue;
      if (found != nullptr) {
        return At(at.offset).Fail("column `" + at.text +
                                  "` is ambiguous; qualify it, or give it an alias");
      }
      found = &column;
    }
    if (found == nullptr) continue;
    if (partition_run_.source != found->value.partitions || partition_run_.end != variables_)
      partition_run_ = {found->value.partitions, variables_};
    partition_run_.end = ++variables_;
    if (level != &scope) ++nonlocal_;
    tables_read_.push_back(found->table);
    if (!level->in_aggregate && !level->group_keys.contains(found->value.sql)) {
      level->ungrouped.emplace_back(at.offset, at.text);
    }
    return found->value;
  }
  return std::nullopt;
}

Value Translator::TranslateName(const Expression& name, Scope& scope) {
  const auto alias = std::ranges::find(scope.aliases, name.text, &NamedValue::name);
  const bool has_alias = alias != scope.aliases.end() && !scope.in_aggregate;
  if (name.text == "grouping__id" && scope.query != nullptr && !scope.query->group_by.empty()) {
    return Translate({Expression::Kind::kCall, name.offset, "grouping", scope.query->group_by},
                     scope);
  }
  if (!has_alias || !scope.prefer_aliases) {
    const size_t ungrouped = scope.ungrouped.size();
    std::optional<Value> column = FindColumn(name, "", scope);
    // After grouping, an alias may take the name of a column that no key uses.
    const auto uses_column = [&](const std::string& key) {
      return key.find(column->sql) != std::string::npos;
    };
    const bool grouped = scope.has_aggregate || !scope.group_keys.empty();
    if (column && !(has_alias && grouped && std::ranges::none_of(scope.group_keys, uses_column)))
      return *std::move(column);
    scope.ungrouped.resize(ungrouped);
  }
  if (has_alias) {
    if (scope.volatile_items.contains(alias - scope.aliases.begin())) {
      return At(name.offset)
          .Fail("`" + name.text +
                "` is random, and would get another value here; select it in a subquery");
    }
    ++variables_;
    if (!alias->value.local) ++nonlocal_;
    for (size_t i = Occurrences(alias->value, "(SELECT "); i > 0; --i)
      budget_.AddSource(At(name.offset));
    return alias->value;
  }
  if (name.text == "block__offset__inside__file") {
    return At(name.offset)
        .Fail("the only virtual columns are ROW__ID and INPUT__FILE__NAME",
              ErrorReason::kNotSupported);
  }
  std::vector<std::string> known;
  for (const ScopeColumn& column : scope.columns) {
    if (column.visibility == ScopeColumn::Visibility::kNormal) known.push_back(column.name);
  }
  constexpr size_t kListed = 12;
  if (known.size() > kListed) known.erase(known.begin() + kListed, known.end() - 1)[0] = "...";
  return At(name.offset)
      .Fail("unknown column `" + name.text + "`" +
            (name.text == "row__id" ? "; only full-ACID tables have it"
             : name.text == kFileNameColumn
                 ? "; only tables have it, so select it where one is read"
             : known.empty() ? ""
                             : "; the columns are " + JoinText(known, ", ")));
}

Value Translator::TranslateField(const Expression& field, Scope& scope) {
  const Expression& parent = field.arguments[0];
  if (parent.kind == Expression::Kind::kName) {
    if (std::optional<Value> column = FindColumn(field, parent.text, scope))
      return *std::move(column);
    const auto named = [&](auto member) {
      return std::ranges::count(scope.columns, parent.text, member) > 0;
    };
    if (named(&ScopeColumn::table) && !named(&ScopeColumn::name)) {
      return At(field.offset).Fail("`" + parent.text + "` has no column `" + field.text + "`");
    }
  }
  if (parent.kind == Expression::Kind::kField &&
      parent.arguments[0].kind == Expression::Kind::kName) {
    const std::string& first = parent.arguments[0].text;
    const auto is_nested = [&](const ScopeColumn& one) {
      return !one.value.type.children.empty() &&
             (one.name == first || (one.table == first && one.name == parent.text));
    };
    if (std::ranges::none_of(scope.columns, is_nested)) {
      if (std::optional<Value> column = FindColumn(field, parent.text, scope, first))
        return *std::move(column);
    }
  }
  return Field(At(field.offset), Translate(parent, scope), field.text);
}

std::optional<Value> Translator::TranslateSessionCall(const Expression& call) {
  if (!call.arguments.empty()) return std::nullopt;
  const Int128 nanos = Int128{options_.now.time_since_epoch().count()} * 1'000'000;
  std::optional<Value> value;
  const Int128 local = options_.zone.ToLocal(nanos);
  if (call.text == "current_timestamp") value = MakeLiteral({TypeKind::kTimestamp}, {local});
  if (call.text == "current_date") value = MakeLiteral({TypeKind::kDate}, {local / kNanosPerDay});
  if (call.text == "unix_timestamp")
    value = MakeLiteral({TypeKind::kBigint}, {nanos / kNanosPerSecond});
  if (call.text == "current_database" || call.text == "current_schema")
    value = StringLiteral(options_.database);
  if (call.text == "current_user" || call.text == "logged_in_user") {
    const absl::StatusOr<std::string> user = options_.user();
    At(call.offset).Check(user.status());
    value = StringLiteral(user.value_or(""));
  }
  if (value) deterministic_ = false;
  return value;
}

// In `a + 30 days`, the last word is an alias if `a` is a number.
Value Translator::TranslateBareInterval(const Expression& call, Scope& scope) {
  const Expression& interval = call.arguments[1];
  const Site site = At(interval.offset);
  const Value left = Translate(call.arguments[0], scope);
  const Value count = Translate(interval.arguments[0], scope);
  return Arithmetic(site,
                    call.text[0],
                    left,
                    IsNumeric(left.type) ? count : MakeInterval(site, count, interval.text));
}

std::vector<Value> Translator::TranslateArguments(const Expression& call, Scope& scope) {
  if (call.arguments.size() != 1 || call.arguments[0].kind != Expression::Kind::kStar)
    return TranslateAll(call.arguments, scope);
  if (call.text == "count" && !call.distinct) return {};
  if (call.text != "hash" && call.text != "murmur_hash") return TranslateAll(call.arguments, scope);
  ++variables_;
  const size_t ungrouped = scope.ungrouped.size();
  std::vector<Value> values;
  for (NamedValue& column : TranslateItems({.items = {{call.arguments[0]}}}, scope))
    values.push_back(std::move(column.value));
  if (scope.in_aggregate) scope.ungrouped.resize(ungrouped);
  return values;
}

// The partition of NULL is NULL here, and in Hive a string that is its name.
void Translator::NameDefaultPartitions(Call& call) {
  constexpr std::string_view kComparisons[] = {"=", "<>", "<=>", "in", kSimpleCase, "nullif"};
  const auto is_name = [](const Value& value) {
    return value.literal && value.literal->text == kDefaultPartitionValue;
  };
  if (std::ranges::count(kComparisons, call.name) == 0 ||
      std::ranges::none_of(call.arguments, is_name))
    return;
  for (Value& value : call.arguments) {
    if (!value.origin) continue;
    const TableScan& scan = scans_[value.origin->scan];
    if (std::ranges::count(scan.table.schema.partition_columns,
                           value.origin->condition.column,
                           &Column::name) == 0)
      continue;
    if (scan.null_extended || value.type.kind != TypeKind::kString)
      call.site.Fail("the column is NULL in the default partition; test it with IS NULL");
    value =
        Expand("coalesce({0}, {1})", {value, StringLiteral(kDefaultPartitionValue)}, value.type);
  }
}

Value Translator::TranslateCall(const Expression& call, Scope& scope) {
  const Site site = At(call.offset);
  if (std::optional<Value> value = TranslateSessionCall(call)) return *std::move(value);
  if ((call.text == "+" || call.text == "-") && call.arguments.size() == 2 &&
      call.arguments[1].kind == Expression::Kind::kBareInterval) {
    return TranslateBareInterval(call, scope);
  }
  if (macros_ != nullptr && macros_->contains(call.text))
    return TranslateMacroCall(call, *macros_->at(call.text), scope);
  const auto entry = FunctionTable::Get().all().find(call.text);
  if (entry == FunctionTable::Get().all().end()) {
    return site.Fail(IsGenerator(call.text)
                         ? call.text + " must be alone in a SELECT list, or in a LATERAL VIEW"
                         : "the function " + call.text + " is not supported; " +
                               AdviceForUnknownFunction(call.text),
                     ErrorReason::kNotSupported);
  }
  return TranslateBuiltIn(call, entry->second, scope);
}

Value Translator::TranslateBuiltIn(const Expression& call, const Function& function, Scope& scope) {
  const Site site = At(call.offset);
  if (const std::string problem = CheckCall(call, function, call.arguments.size());
      !problem.empty()) {
    return site.Fail(problem);
  }
  const bool aggregate = function.kind == FunctionKind::kAggregate && !call.window;
  if ((aggregate || call.window) && (scope.query == nullptr || scope.in_aggregate)) {
    return site.Fail(call.text + " is not allowed here; use a subquery, HAVING or QUALIFY");
  }
  if (function.kind != FunctionKind::kScalar) ++variables_;
  if (function.kind == FunctionKind::kVolatile) {
    deterministic_ = false;
    ++unstable_;
    ++scope.volatile_calls;
  }
  const size_t volatile_calls = scope.volatile_calls;
  scope.has_aggregate |= aggregate;
  const bool was_in_aggregate = std::exchange(scope.in_aggregate, scope.in_aggregate || aggregate);
  Call translated{site, call.text, TranslateArguments(call, scope), call.distinct};
  scope.in_aggregate = was_in_aggregate;
  translated.is_filter = scope.conjuncts.contains(&call);
  translated.tests_column =
      !call.arguments.empty() && (call.arguments[0].kind == Expression::Kind::kName ||
                                  call.arguments[0].kind == Expression::Kind::kField);
  if (call.window) translated.over = TranslateWindow(call, scope);
  if (!status_.ok()) return UntypedNull();
  // DuckDB computes equal aggregates and windows once.
  if (aggregate || call.window) scope.volatile_calls = volatile_calls;
  if (call.text == "=" && translated.is_filter &&
      AreJoinKeys(translated[0], translated[1], scope.null_extended)) {
    translated.arguments[0] = AsJoinKey(site, translated[0]);
  }
  NameDefaultPartitions(translated);
  Value result = function.translate(translated);
  if (aggregate) scope.last_aggregate = result.sql;
  if (DependsOnRowOrder(call, function, result)) ++unstable_;
  return result;
}

Value Translator::TranslateSubquery(const Expression& expression, Scope& scope) {
  const Site site = At(expression.offset);
  if (++scope.subqueries > kMaxSubqueriesPerSelect) {
    return site.Fail(
        fmt::format("this SELECT has more than {} subqueries; use joins", kMaxSubqueriesPerSelect));
  }
  budget_.AddJoin(
      site,
      expression.kind == Expression::Kind::kInSubquery && scope.conjuncts.contains(&expression));
  ++variables_;
  ++nonlocal_;
  const bool exists = expression.kind == Expression::Kind::kExists;
  const size_t lookups = scope.lookups;
  const int nesting_of_others = std::exchange(dependent_nesting_, 0);
  const From inner = AsSubquery(TranslateQuery(*expression.query, &scope), {});
  if (scope.in_aggregate) {
    dependent_nesting_ += kAggregatedSubqueryLevels;
  } else if (exists || scope.lookups > lookups) {
    ++dependent_nesting_;
  }
  if (dependent_nesting_ > kMaxDependentNesting) {
    site.Fail(fmt::format(
        "EXISTS, correlated or aggregated subqueries are nested more than {} deep; use joins",
        kMaxDependentNesting));
  }
  dependent_nesting_ = std::max(dependent_nesting_, nesting_of_others);
  if (exists) return {"(EXISTS (SELECT 1 FROM " + inner.sql + "))", {TypeKind::kBoolean}};
  if (inner.columns.size() != 1) return site.Fail("this subquery must return one column");
  if (expression.kind == Expression::Kind::kInSubquery)
    return TranslateInSubquery(expression, inner, scope);
  const Value& column = inner.columns[0].value;
  return {fmt::format("(SELECT {} FROM {})", column.sql, inner.sql), column.type};
}

Value Translator::TranslateInSubquery(const Expression& expression,
                                      const From& inner,
                                      Scope& scope) {
  const Value& column = inner.columns[0].value;
  const Value sought = Translate(expression.arguments[0], scope);
  std::vector<Value> sides = UnifyForComparison(At(expression.offset), {sought, column});
  if (expression.text != "in") {
    if (!column.type.children.empty())
      return At(expression.offset).Fail("ALL and ANY compare no nested values; use IN or NOT IN");
    return {fmt::format("({} {} ANY (SELECT {} FROM {}))",
                        sides[0].sql,
                        expression.text,
                        sides[1].sql,
                        inner.sql),
            {TypeKind::kBoolean}};
  }
  // Hive runs it as a join. Text that does not convert matches nothing, but is not unknown.
  if ((format::IsCharacterType(sought.type) || format::IsCharacterType(column.type)) &&
      !format::IsCharacterType(sides[0].type)) {
    const std::string_view key =
        sides[0].type.kind == TypeKind::kDouble
            ? "CASE WHEN {0} IS NOT NULL THEN coalesce(CAST({1} + 0 AS VARCHAR), '') END"
            : "CASE WHEN {0} IS NOT NULL THEN coalesce(CAST({1} AS VARCHAR), '') END";
    sides = {Expand(key, {sought, sides[0]}, {TypeKind::kString}),
             Expand(key, {column, sides[1]}, {TypeKind::kString})};
  }
  // Nor is a value with a NULL inside.
  const std::string keys = column.type.children.empty()
                               ? ""
                               : fmt::format(" WHERE {} IS NULL OR NOT {}",
                                             column.sql,
                                             ContainsNull(At(expression.offset), column).sql);
  return {fmt::format("({} IN (SELECT {} FROM {}{}))", sides[0].sql, sides[1].sql, inner.sql, keys),
          {TypeKind::kBoolean}};
}

}  // namespace skep::sql
