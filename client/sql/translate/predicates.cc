// Comparisons, logic and conditional functions, and the conditions on scans that they imply.

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "client/sql/translate/casts.h"
#include "client/sql/translate/conversions.h"
#include "client/sql/translate/functions.h"
#include "storage/base/text.h"

namespace skep::sql {
namespace {

using client::Comparison;

Value Predicate(const std::string& sql) { return {"(" + sql + ")", {TypeKind::kBoolean}}; }

// Records that `predicate` is true only if the first operand compares so with the others. Floating
// point is left out because scans and DuckDB order NaN differently.
Value Implying(Value predicate,
               const Site& site,
               Comparison comparison,
               const std::vector<Value>& operands) {
  std::optional<ScanCondition> implied = operands[0].origin;
  const HiveType& type = operands[0].type;
  if (!implied || IsFloating(type) || !type.children.empty() || type.kind == TypeKind::kBinary)
    return predicate;
  implied->condition.comparison = comparison;
  // An error in a constant matters only if the query reaches it.
  absl::Status ignored = site.status;
  const Site quiet{site.engine, site.text, ignored};
  for (size_t i = 1; i < operands.size(); ++i) {
    const std::optional<Scalar> value = quiet.Evaluate(operands[i]);
    if (!value) return predicate;
    implied->condition.values.push_back(ScalarText(*value, type));
  }
  predicate.implies.push_back(*std::move(implied));
  return predicate;
}

Value Compare(const Call& call) {
  struct Operator {
    std::string_view symbol;
    Comparison comparison;
    Comparison mirrored;
  };
  constexpr Operator kOperators[] = {{"=", Comparison::kEqual, Comparison::kEqual},
                                     {"<>", Comparison::kNotEqual, Comparison::kNotEqual},
                                     {"<", Comparison::kLess, Comparison::kGreater},
                                     {"<=", Comparison::kLessOrEqual, Comparison::kGreaterOrEqual},
                                     {">", Comparison::kGreater, Comparison::kLess},
                                     {">=", Comparison::kGreaterOrEqual, Comparison::kLessOrEqual}};
  const std::vector<Value> sides = UnifyForComparison(call.site, call.arguments);
  if (call.name == "<=>") return Predicate(sides[0].sql + " IS NOT DISTINCT FROM " + sides[1].sql);
  const Operator& found = *std::ranges::find(kOperators, call.name, &Operator::symbol);
  Value result = Predicate(fmt::format("{} {} {}", sides[0].sql, call.name, sides[1].sql));
  result = Implying(std::move(result), call.site, found.comparison, sides);
  return Implying(std::move(result), call.site, found.mirrored, {sides[1], sides[0]});
}

Value Between(const Call& call) {
  const std::vector<Value> all = UnifyForComparison(call.site, call.arguments);
  const std::string sql = fmt::format("{} BETWEEN {} AND {}", all[0].sql, all[1].sql, all[2].sql);
  return Implying(Predicate(sql), call.site, Comparison::kBetween, all);
}

Value In(const Call& call) {
  const std::vector<Value> all = UnifyForComparison(call.site, call.arguments);
  const std::string sql = all[0].sql + " IN (" + ListSql({all.begin() + 1, all.end()}) + ")";
  return Implying(Predicate(sql), call.site, Comparison::kIn, all);
}

Value IsNull(const Call& call) {
  const bool null = call.name == "isnull";
  return Implying(Predicate(call[0].sql + (null ? " IS NULL" : " IS NOT NULL")),
                  call.site,
                  null ? Comparison::kIsNull : Comparison::kIsNotNull,
                  call.arguments);
}

// What `a OR b` implies: `x = 1 OR x = 2` gives `x IN (1, 2)`.
std::vector<ScanCondition> Either(const std::vector<ScanCondition>& a,
                                  const std::vector<ScanCondition>& b) {
  const auto lists_values = [](const ScanCondition& c) {
    return c.condition.comparison == Comparison::kEqual ||
           c.condition.comparison == Comparison::kIn;
  };
  std::vector<ScanCondition> result;
  for (const ScanCondition& left : a) {
    const auto right = std::ranges::find_if(b, [&](const ScanCondition& c) {
      return lists_values(c) && c.scan == left.scan && c.condition.column == left.condition.column;
    });
    if (!lists_values(left) || right == b.end()) continue;
    client::Condition& merged = result.emplace_back(left).condition;
    merged.comparison = Comparison::kIn;
    std::ranges::copy(right->condition.values, std::back_inserter(merged.values));
  }
  return result;
}

Value Logic(const Call& call) {
  std::vector<std::string> operands;
  std::vector<ScanCondition> implies;
  for (const Value& operand : call.arguments) {
    if (call.name == "and" || operands.empty()) {
      std::ranges::copy(operand.implies, std::back_inserter(implies));
    } else {
      implies = Either(implies, operand.implies);
    }
    operands.push_back(AsCondition(call.site, operand).sql);
  }
  Value result = Predicate(JoinText(operands, " " + call.name + " "));
  result.implies = std::move(implies);
  return result;
}

Value TestTruth(const Call& call) {
  const std::string operand = AsCondition(call.site, call[0]).sql;
  if (call.name == "not") return Predicate("NOT " + operand);
  return Predicate(operand + (call.name == "istrue" ? " IS TRUE" : " IS FALSE"));
}

Value Case(const Call& call) {
  std::vector<Value> results;
  for (size_t i = 1; i < call.size(); i += 2) results.push_back(call[i]);
  results.push_back(call.arguments.back());
  results = Unify(call.site, std::move(results));
  std::string sql = "CASE";
  for (size_t i = 0; i + 1 < results.size(); ++i) {
    sql += " WHEN " + AsCondition(call.site, call[2 * i]).sql + " THEN " + results[i].sql;
  }
  if (results[0].untyped) return UntypedNull();
  return {"(" + sql + " ELSE " + results.back().sql + " END)", results[0].type};
}

Value Coalesce(const Call& call) {
  const std::vector<Value> all = Unify(call.site, call.arguments);
  return all[0].untyped ? all[0] : Value{"coalesce(" + ListSql(all) + ")", all[0].type};
}

Value NullIf(const Call& call) {
  const Value equal = Compare({call.site, "=", call.arguments});
  return Expand("CASE WHEN {0} THEN NULL ELSE {1} END", {equal, call[0]}, call[0].type);
}

Value Extreme(const Call& call) {
  std::vector<Value> all = call.arguments;
  const bool numbers = std::ranges::any_of(all, [](const Value& v) { return IsNumeric(v.type); });
  for (Value& value : all) {
    if (numbers && !IsNumeric(value.type) && !value.untyped)
      value = Cast(call.site, value, TypeKind::kDouble);
  }
  all = UnifyForComparison(call.site, std::move(all));
  std::vector<std::string> tests;
  tests.reserve(all.size());
  for (const Value& value : all) tests.push_back(value.sql + " IS NOT NULL");
  return {fmt::format(
              "(CASE WHEN {} THEN {}({}) END)", JoinText(tests, " AND "), call.name, ListSql(all)),
          all[0].type};
}

}  // namespace

void AddPredicates(FunctionTable& table) {
  table.Add("= <> < <= > >= <=>", {2, 2, Compare});
  table.Add("between", {3, 3, Between});
  table.Add("in", {2, kAnyNumber, In});
  table.Add("isnull isnotnull", {1, 1, IsNull});
  table.Add("and or", {2, kAnyNumber, Logic});
  table.Add("not istrue isfalse", {1, 1, TestTruth});
  table.Add("case", {3, kAnyNumber, Case});
  table.Add("if", {3, 3, Case});
  table.Add("coalesce nvl", {1, kAnyNumber, Coalesce});
  table.Add("nullif", {2, 2, NullIf});
  table.Add("greatest least", {2, kAnyNumber, Extreme});
}

}  // namespace skep::sql
