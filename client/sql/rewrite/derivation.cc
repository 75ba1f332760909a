#include "client/sql/rewrite/derivation.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "client/sql/engine/types.h"
#include "storage/base/status_macros.h"

namespace skep::sql {
namespace {

constexpr char kViewAlias[] = "#view";

absl::Status NoFit(const std::string& why) { return absl::FailedPreconditionError(why); }

// For messages: "`a`" or "sum of `a`".
std::string Described(const Expression& expression) {
  std::string column;
  AnyPart(expression, [&](const Expression& part) {
    if (IsColumn(part)) column = "`" + part.text + "`";
    return IsColumn(part);
  });
  if (IsColumn(expression)) return column;
  return expression.text + (expression.distinct ? " DISTINCT" : "") +
         (column.empty() ? "" : " of " + column);
}

class Deriver {
 public:
  Deriver(const SelectBlock& query, const StoredBlock& view, const DerivationHelp& help)
      : query_(query),
        view_(view),
        help_(help),
        collapses_(view.block.grouped || view.block.query.distinct) {}

  absl::StatusOr<Query> Run() {
    SKEP_RETURN_IF_ERROR(CheckShapes());
    IndexColumns();
    Query derived = query_.query;
    derived.from = Source{.name = {view_.table.database, view_.table.table}, .alias = kViewAlias};
    SKEP_ASSIGN_OR_RETURN(derived.where, FurtherFilter());
    const auto rewrite = [this](Expression& expression) { Rewrite(expression); };
    for (SelectItem& item : derived.items) Rewrite(item.value);
    std::ranges::for_each(derived.group_by, rewrite);
    std::ranges::for_each(derived.set_keys, rewrite);
    for (Window& window : derived.windows) ForEachOperand(window, rewrite);
    if (derived.having) Rewrite(*derived.having);
    if (derived.qualify) Rewrite(*derived.qualify);
    for (OrderKey& key : derived.order_by) Rewrite(key.value);
    if (!lacking_.empty()) return NoFit("it lacks " + lacking_);
    return derived;
  }

 private:
  bool HasOneRow() const { return view_.block.grouped && view_.block.query.group_by.empty(); }

  absl::Status CheckShapes() const {
    const Query& stored = view_.block.query;
    const Query& asked = query_.query;
    const auto key = &SelectBlock::Table::key;
    if (!std::ranges::equal(query_.tables, view_.block.tables, {}, key, key))
      return NoFit("it reads other tables");
    if (stored.having || stored.qualify || stored.limit || !stored.grouping_sets.empty() ||
        (stored.distinct && view_.block.grouped))
      return NoFit(
          "with HAVING, QUALIFY, LIMIT, grouping sets or DISTINCT groups, it answers only its own "
          "query");
    if (collapses_ && !query_.grouped && (!asked.distinct || query_.windowed))
      return NoFit("it has groups, and the query needs their rows");
    // It has that row even if the tables have none.
    if (HasOneRow() && (!query_.grouped || !asked.group_by.empty() || !asked.grouping_sets.empty()))
      return NoFit("it has no GROUP BY");
    for (const Expression& condition : view_.block.conditions) {
      if (!Implies(query_.conditions, condition, help_.is_true))
        return NoFit("its filter (" + Described(condition) + ") may leave out rows of the query");
    }
    return absl::OkStatus();
  }

  void IndexColumns() {
    const Query& stored = view_.block.query;
    for (size_t i = 0; i < stored.items.size(); ++i) {
      const Expression& item = stored.items[i].value;
      (AnyPart(item, IsAggregate) ? aggregated_ : plain_)
          .emplace(Fingerprint(item), &view_.columns[i]);
    }
    // A column that the view joins on stands for its partner.
    for (size_t round = 0; round < view_.block.tables.size(); ++round) {
      for (const Expression& condition : view_.block.conditions) {
        const std::vector<Expression>& sides = condition.arguments;
        if (!condition.IsCall("=") || !std::ranges::all_of(sides, IsColumn) ||
            sides[0].type != sides[1].type || IsFloating(sides[0].type) ||
            !sides[0].type.children.empty())
          continue;
        for (const size_t side : {0, 1}) {
          if (const auto found = plain_.find(Fingerprint(sides[side])); found != plain_.end())
            plain_.emplace(Fingerprint(sides[1 - side]), found->second);
        }
      }
    }
    const auto is_key_of_query = [&](const Expression& key) {
      return std::ranges::count(query_.query.group_by, Fingerprint(key), Fingerprint) > 0;
    };
    same_groups_ = view_.block.grouped && query_.query.grouping_sets.empty() &&
                   std::ranges::all_of(stored.group_by, is_key_of_query);
  }

  absl::StatusOr<std::optional<Expression>> FurtherFilter() {
    Expression all{Expression::Kind::kCall, 0, "and"};
    for (const Expression& condition : query_.conditions) {
      if (Implies(view_.block.conditions, condition, help_.is_true)) continue;
      if (HasOneRow()) return NoFit("it has no GROUP BY, so it cannot be filtered");
      const auto has_column = [](const Expression& side) { return AnyPart(side, IsColumn); };
      if (condition.IsCall("=") && std::ranges::all_of(condition.arguments, has_column) &&
          !help_.type_of(condition.arguments[0]).children.empty())
        return NoFit("the query joins on a nested value");
      Rewrite(all.arguments.emplace_back(condition));
    }
    if (all.arguments.empty()) return std::nullopt;
    return all.arguments.size() == 1 ? all.arguments[0] : all;
  }

  static Expression Reference(const Column& column) {
    return {Expression::Kind::kField, 0, column.name, {{Expression::Kind::kName, 0, kViewAlias}}};
  }

  // Of sum, count, min or max, from those of the view's groups.
  std::optional<Expression> RollUp(const Expression& call) const {
    const auto found = aggregated_.find(Fingerprint(call));
    if (found == aggregated_.end()) return std::nullopt;
    const Column& column = *found->second;
    if (call.text == "min" || call.text == "max") return CallOf(call.text, {Reference(column)});
    if (call.distinct || (call.text != "sum" && call.text != "count")) return std::nullopt;
    Expression sum = CallOf("sum", {Reference(column)});
    if (call.text == "count")
      sum =
          CallOf("coalesce", {sum, {Expression::Kind::kLiteral, 0, "0", {}, {TypeKind::kBigint}}});
    return Expression{Expression::Kind::kCast, 0, "", {sum}, column.type};
  }

  std::optional<Expression> RollUpAverage(const Expression& call) const {
    if (call.text != "avg" || call.distinct) return std::nullopt;
    const std::optional<Expression> sum = RollUp(CallOf("sum", call.arguments));
    const std::optional<Expression> count = RollUp(CallOf("count", call.arguments));
    if (!sum || !count) return std::nullopt;
    return CallOf(
        std::string(kQuotient),
        {*sum, *count, {Expression::Kind::kCast, 0, "", {Expression()}, help_.type_of(call)}});
  }

  // Sets `lacking_` if it cannot.
  void Rewrite(Expression& expression) {
    if (!lacking_.empty()) return;
    std::optional<Expression> found;
    const bool of_groups = collapses_ && IsAggregate(expression);
    if (of_groups) found = RollUp(expression);
    if (of_groups && !found) found = RollUpAverage(expression);
    static const std::set<std::string> ignore_repeats = {"min", "max", "collect_set", "grouping"};
    if (!found && !IsColumn(expression) &&
        (!of_groups || expression.distinct || ignore_repeats.contains(expression.text))) {
      Expression from_parts = expression;
      ForEachOperand(from_parts, [this](Expression& operand) { Rewrite(operand); });
      if (lacking_.empty()) found = std::move(from_parts);
    }
    if (!found) found = Stored(expression);
    if (found) {
      lacking_.clear();
      expression = *std::move(found);
    } else if (lacking_.empty() || of_groups) {
      lacking_ = Described(expression);
    }
  }

  // From a column of the view that has just this value.
  std::optional<Expression> Stored(const Expression& expression) const {
    const std::string fingerprint = Fingerprint(expression);
    if (const auto found = plain_.find(fingerprint); found != plain_.end())
      return Reference(*found->second);
    const auto found = aggregated_.find(fingerprint);
    if (found == aggregated_.end() || !same_groups_) return std::nullopt;
    return CallOf("min", {Reference(*found->second)});  // of one row
  }

  const SelectBlock& query_;
  const StoredBlock& view_;
  const DerivationHelp& help_;
  const bool collapses_;      // a row of the view may stand for several
  bool same_groups_ = false;  // each group of the query is one row of the view
  // By fingerprint.
  std::map<std::string, const Column*> plain_;
  std::map<std::string, const Column*> aggregated_;
  std::string lacking_;
};

}  // namespace

absl::StatusOr<Query> Derive(const SelectBlock& query,
                             const StoredBlock& view,
                             const DerivationHelp& help) {
  return Deriver(query, view, help).Run();
}

}  // namespace skep::sql
