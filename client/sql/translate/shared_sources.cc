// The sources that a statement reads more than once: WITH names, repeated subqueries, and the FROM
// clause of several inserts. Each use is translated anew, with its own pushed-down conditions,
// unless the uses of a name could then get different rows, the translation would grow
// exponentially, or each use would compute the same groups.

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "client/sql/translate/functions.h"
#include "client/sql/translate/translator.h"
#include "storage/base/text.h"

namespace skep::sql {
namespace {

// Whether it aggregates or removes duplicates, and so is likely to return far less than it reads.
bool ReducesRows(const Source& source) {
  // Following other WITH names could take exponential time.
  const auto reduces = [](const Source& part) { return !part.uses && ReducesRows(part); };
  if (!source.query) return std::ranges::any_of(source.inputs, reduces);
  const Query& query = *source.query;
  if (query.kind == Query::Kind::kSetOperation) return query.set_operator != "UNION ALL";
  const auto is_aggregate = [](const SelectItem& item) {
    return KindOfCall(item.value) == FunctionKind::kAggregate && !item.value.window;
  };
  return query.distinct || !query.group_by.empty() ||
         std::ranges::any_of(query.items, is_aggregate) || (query.from && reduces(*query.from));
}

// The columns, of the scans from `first` on, whose aggregates could overflow or take much memory.
std::set<std::string> WideColumns(const std::deque<TableScan>& scans, size_t first) {
  using enum TypeKind;
  std::set<std::string> names;
  for (size_t i = first; i < scans.size(); ++i) {
    for (const Column& column : scans[i].columns) {
      const TypeKind kind = column.type.kind;
      const bool is_narrow = kind == kTinyint || kind == kSmallint || kind == kInt ||
                             (kind == kDecimal && column.type.precision <= 18);
      if (!is_narrow) names.insert(column.name);
    }
  }
  return names;
}

// Shared rows have every item for every group, even if no use needs it. That is harmless for a
// table's column, and for a simple aggregate of one that is not `wide`.
bool IsHarmless(const Expression& item, const std::set<std::string>& wide) {
  using enum Expression::Kind;
  const auto is_column = [&](const Expression& value) {
    return value.kind == kName || (value.kind == kField && value.arguments[0].kind == kName &&
                                   !wide.contains(value.arguments[0].text));  // not a struct
  };
  if (item.kind != kCall) return is_column(item);
  const auto is_narrow = [&](const Expression& value) {
    return value.kind == kStar || (is_column(value) && !wide.contains(value.text));
  };
  return (item.text == "count" || item.text == "sum" || item.text == "min" || item.text == "max") &&
         !item.distinct && std::ranges::all_of(item.arguments, is_narrow);
}

bool JoinsOnlyNames(const Source& source) {
  return source.kind == Source::Kind::kTable ||
         (source.kind == Source::Kind::kJoin && std::ranges::all_of(source.inputs, JoinsOnlyNames));
}

}  // namespace

Translator::From Translator::TranslateShared(const Source& source) {
  constexpr size_t kMaxRepeatedSources = 200;
  if (const auto known = shared_.find(source.uses.get()); known != shared_.end()) {
    return known->second.table.empty() ? TranslateUnshared(source, nullptr)
                                       : ReadShared(known->second, source);
  }
  // A stored relation is a query of its own, whose scans are numbered from 0.
  std::deque<TableScan> outer_scans;
  if (options_.store) scans_.swap(outer_scans);
  const int64_t unstable = unstable_;
  const size_t sources = budget_.sources();
  From from = TranslateUnshared(source, nullptr);
  const bool repeatable = std::exchange(unstable_, unstable) == unstable &&
                          budget_.sources() - sources <= kMaxRepeatedSources;
  // A condition on a partition column would spare a use more than sharing does.
  const auto selects_partitions = [](const ScopeColumn& one) {
    return one.value.partitions != nullptr;
  };
  const bool worth_sharing = !options_.store && source.query && ReducesRows(source) &&
                             std::ranges::none_of(from.columns, selects_partitions);
  Shared& shared = shared_[source.uses.get()];
  if ((!repeatable || worth_sharing) && status_.ok()) shared = Share(from);
  if (options_.store) scans_.swap(outer_scans);
  if (!shared.table.empty()) return ReadShared(shared, source);
  return options_.store && status_.ok() ? TranslateUnshared(source, nullptr) : from;
}

// Conditions skip less in shared rows, so sharing pays only if one use needs all groups anyway.
Translator::From Translator::TranslateRepeated(const Source& subquery) {
  const Repetition& repetition = *subquery.repetition;
  const Query& query = *subquery.query;
  if (repetition.count < 2 || !repetition.is_summarized || !subquery.columns.empty() ||
      options_.store || !query.from || !JoinsOnlyNames(*query.from))
    return TranslateUnshared(subquery, nullptr);
  if (!shared_.contains(&repetition)) {
    const int64_t unstable = unstable_;
    const size_t sources = budget_.sources(), first_scan = scans_.size();
    From from = TranslateUnshared(subquery, nullptr);
    // The query and each scan count as one source. A view or a subquery would add more.
    const bool reads_only_tables = budget_.sources() - sources == 1 + scans_.size() - first_scan;
    const auto is_harmless = [wide = WideColumns(scans_, first_scan)](const SelectItem& item) {
      return IsHarmless(item.value, wide);
    };
    // Unlike the uses of a name, each has its own random values.
    if (!status_.ok() || unstable_ != unstable || !reads_only_tables ||
        !std::ranges::all_of(query.items, is_harmless))
      return from;
    shared_[&repetition] = Share(from);
  }
  return ReadShared(shared_.at(&repetition), subquery);
}

Translator::Shared Translator::Share(const From& from) {
  Shared shared{NewAlias() + "_rows", from.columns};
  const Relation rows = SelectAll(from);
  if (options_.store) {
    status_.Update(options_.store(*this, rows, shared.table));
  } else {
    definitions_.push_back(fmt::format("{} AS MATERIALIZED ({})", shared.table, rows.sql));
  }
  return shared;
}

Translator::From Translator::ReadShared(const Shared& shared, const Source& source) {
  Relation relation{"SELECT * FROM " + shared.table};
  std::vector<ScopeColumn> columns = shared.columns;
  for (ScopeColumn& column : columns) {
    if (source.kind == Source::Kind::kSubquery) column.table = source.alias;
    column.value.origin.reset();
    column.value.partitions.reset();
    relation.columns.push_back({column.name, column.value});
  }
  return SelectFrom(relation, std::move(columns));
}

Relation Translator::WithShared(Relation relation) {
  if (!definitions_.empty())
    relation.sql = "WITH " + JoinText(std::exchange(definitions_, {}), ", ") + " " + relation.sql;
  return relation;
}

}  // namespace skep::sql
