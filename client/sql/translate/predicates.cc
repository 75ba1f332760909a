// Comparisons and logic, and the conditions on scans that they imply.

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "client/sql/translate/casts.h"
#include "client/sql/translate/conversions.h"
#include "client/sql/translate/functions.h"
#include "client/sql/translate/single_evaluation.h"
#include "client/sql/translate/tuples.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"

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
  const Site quiet{site.engine, site.text, ignored, site.zone};
  for (size_t i = 1; i < operands.size(); ++i) {
    const std::optional<Scalar> value = quiet.Evaluate(operands[i]);
    if (!value) return predicate;
    implied->condition.values.push_back(ScalarText(*value, type));
  }
  predicate.implies.push_back(*std::move(implied));
  return predicate;
}

// DuckDB's BETWEEN would copy the subject too, but out of EvaluateOnce's sight.
Value Between(const Call& call) {
  const std::vector<Value> all = UnifyForComparison(call.site, call.arguments);
  Value result = EvaluateOnce(all, 1, [](const std::vector<Value>& v) {
    return Predicate(fmt::format("{0} >= {1} AND {0} <= {2}", v[0].sql, v[1].sql, v[2].sql));
  });
  return Implying(std::move(result), call.site, Comparison::kBetween, all);
}

Value In(const Call& call) {
  constexpr size_t kMaxComparedSingly = 15;
  if (IsTupleList(call)) return TupleIn(call);
  std::vector<Value> all = call.arguments;
  const auto is_text = [](const Value& value) {
    return !value.untyped && format::IsCharacterType(value.type);
  };
  if (IsNumeric(call[0].type) && call.tests_column) {
    // Hive leaves out the strings that are no numbers.
    std::erase_if(all, [&](const Value& value) {
      return value.literal && is_text(value) && !Cast(call.site, value, TypeKind::kDouble).literal;
    });
    if (all.size() == 1)
      return Expand("CASE WHEN {0} IS NOT NULL THEN false END", all, {TypeKind::kBoolean});
  }
  // Hive compares the elements of a short list one by one, each in its own common type.
  std::set<std::pair<bool, bool>> families;
  for (const Value& value : std::span(all).subspan(1)) {
    if (!value.untyped) families.emplace(is_text(value), IsFloating(value.type));
  }
  if (families.size() > 1 && all.size() <= kMaxComparedSingly + 1) {
    return EvaluateOnce(all, 1, [&](const std::vector<Value>& values) {
      std::vector<Value> tests;
      for (const Value& value : std::span(values).subspan(1))
        tests.push_back(Compare(call.site, "=", values[0], value));
      return Connect(call.site, "or", tests);
    });
  }
  all = UnifyForComparison(call.site, std::move(all));
  return Implying(InList(all), call.site, Comparison::kIn, all);
}

Value IsNull(const Call& call) {
  const bool null = call.name == "isnull";
  return Implying(Predicate(call[0].sql + (null ? " IS NULL" : " IS NOT NULL")),
                  call.site,
                  null ? Comparison::kIsNull : Comparison::kIsNotNull,
                  call.arguments);
}

// Makes `a` what `a OR b` implies: `x = 1 OR x = 2` gives `x IN (1, 2)`.
void Either(std::vector<ScanCondition>* a, const std::vector<ScanCondition>& b) {
  constexpr size_t kMaxConditions = 100;
  const auto lists_values = [](const ScanCondition& c) {
    return c.condition.comparison == Comparison::kEqual ||
           c.condition.comparison == Comparison::kIn;
  };
  std::vector<ScanCondition> result;
  for (ScanCondition& left : std::span(*a).first(std::min(a->size(), kMaxConditions))) {
    const auto right = std::ranges::find_if(b, [&](const ScanCondition& c) {
      return lists_values(c) && c.scan == left.scan && c.condition.column == left.condition.column;
    });
    if (!lists_values(left) || right == b.end()) continue;
    client::Condition& merged = result.emplace_back(std::move(left)).condition;
    merged.comparison = Comparison::kIn;
    std::ranges::copy(right->condition.values, std::back_inserter(merged.values));
  }
  *a = std::move(result);
}

// The SQL of the operands, with `x = 1 OR x = 2` as IN and `x <> 1 AND x <> 2` as NOT IN.
std::vector<std::string> MergeEqualities(const std::vector<Value>& operands, bool conjunction) {
  std::map<std::string, std::vector<std::string>> lists;
  std::vector<std::string> others;
  for (const Value& operand : operands) {
    if (operand.equality && operand.equality->negated == conjunction) {
      lists[operand.equality->subject].push_back(operand.equality->literal);
    } else {
      others.push_back(operand.sql);
    }
  }
  for (const auto& [subject, literals] : lists) {
    others.push_back(fmt::format(
        "({} {}IN ({}))", subject, conjunction ? "NOT " : "", JoinText(literals, ", ")));
  }
  return others;
}

// DuckDB's optimizer takes quadratic time for AND, and up to cubic time for OR. Long ones are cut
// into groups that it does not look into, and in which it therefore finds no join keys either.
std::string ConnectSql(const std::string& word, const std::vector<Value>& operands) {
  const size_t optimized = word == "and" ? 1000 : 200;
  const std::string separator = " " + word + " ";
  std::vector<std::string> parts;
  if (operands.size() > optimized) {
    parts = MergeEqualities(operands, word == "and");
  } else {
    for (const Value& operand : operands) parts.push_back(operand.sql);
  }
  return parts.size() > optimized
             ? JoinInGroups(std::move(parts), separator, "coalesce(", ", NULL)")
             : JoinText(parts, separator);
}

Value TestTruth(const Call& call) {
  const std::string operand = AsCondition(call.site, call[0]).sql;
  if (call.name == "not") return Predicate("NOT " + operand);
  return Predicate(operand + (call.name == "istrue" ? " IS TRUE" : " IS FALSE"));
}

}  // namespace

Value Compare(const Site& site, const std::string& symbol, const Value& left, const Value& right) {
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
  const std::vector<Value> sides = UnifyForComparison(site, {left, right});
  if (symbol == "<=>") return Predicate(sides[0].sql + " IS NOT DISTINCT FROM " + sides[1].sql);
  const Operator& found = *std::ranges::find(kOperators, symbol, &Operator::symbol);
  Value result = Predicate(fmt::format("{} {} {}", sides[0].sql, symbol, sides[1].sql));
  const size_t literal = sides[0].literal ? 0 : 1;
  if ((symbol == "=" || symbol == "<>") && sides[literal].literal && CanRepeat(sides[1 - literal]))
    result.equality = {sides[1 - literal].sql, sides[literal].sql, symbol == "<>"};
  result = Implying(std::move(result), site, found.comparison, sides);
  return Implying(std::move(result), site, found.mirrored, {sides[1], sides[0]});
}

Value Connect(const Site& site, const std::string& word, const std::vector<Value>& operands) {
  std::vector<Value> conditions;
  std::vector<ScanCondition> implies;
  std::map<PartitionSourcePtr, std::vector<std::string>> tests;
  for (const Value& operand : operands) {
    for (const auto& [source, test] : operand.selects) tests[source].push_back(test);
    if (word == "and" || conditions.empty()) {
      std::ranges::copy(operand.implies, std::back_inserter(implies));
    } else {
      Either(&implies, operand.implies);
    }
    conditions.push_back(AsCondition(site, operand));
  }
  Value result = Predicate(ConnectSql(word, conditions));
  result.implies = std::move(implies);
  for (auto& [source, parts] : tests) {
    if (word == "or" && parts.size() < operands.size()) continue;
    result.selects[source] =
        "(" + JoinInGroups(std::move(parts), " " + word + " ", "coalesce(", ", NULL)") + ")";
  }
  return result;
}

// DuckDB looks the subject up in a long list of constants, and otherwise compares a copy of it with
// each element.
Value InList(const std::vector<Value>& operands) {
  constexpr size_t kLongList = 16;
  const bool looks_up = operands.size() > kLongList &&
                        std::ranges::all_of(std::span(operands).subspan(1), &Value::constant);
  return EvaluateOnce(operands, looks_up ? 0 : 1, [](const std::vector<Value>& all) {
    return Predicate(all[0].sql + " IN (" + ListSql(std::span(all).subspan(1)) + ")");
  });
}

void AddPredicates(FunctionTable& table) {
  const auto compare = [](const Call& call) {
    return Compare(call.site, call.name, call[0], call[1]);
  };
  const auto connect = [](const Call& call) {
    return Connect(call.site, call.name, call.arguments);
  };
  table.Add("= <> < <= > >= <=>", {2, 2, compare});
  table.Add("between", {3, 3, Between});
  table.Add("in", {2, kAnyNumber, In});
  table.Add("isnull isnotnull", {1, 1, IsNull});
  table.Add("and or", {2, kAnyNumber, connect});
  table.Add("isnottrue", {TypeKind::kBoolean}, {TypeKind::kBoolean}, "{0} IS NOT TRUE");
  table.Add("isnotfalse", {TypeKind::kBoolean}, {TypeKind::kBoolean}, "{0} IS NOT FALSE");
  table.Add("assert_true",
            {TypeKind::kBoolean},
            {TypeKind::kString},
            "CASE WHEN {0} IS NOT TRUE THEN error('assert_true has failed') END");
  table.Add("not istrue isfalse", {1, 1, TestTruth});
}

}  // namespace skep::sql
