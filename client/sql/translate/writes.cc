// The queries that compute the rows of INSERT, UPDATE, DELETE and MERGE.

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "client/sql/translate/casts.h"
#include "client/sql/translate/conversions.h"
#include "client/sql/translate/functions.h"
#include "client/sql/translate/translator.h"
#include "storage/base/counted.h"
#include "storage/base/text.h"

namespace skep::sql {
namespace {

std::string NamesOf(const std::vector<Column>& columns) {
  return JoinText(columns, ", ", &Column::name);
}

std::string CountMismatch(const std::vector<Column>& targets, size_t given) {
  return fmt::format(
      "expected {} ({}), found {}", Counted(std::ssize(targets), "value"), NamesOf(targets), given);
}

// Whether `value` fits the type without being rounded or cut, which would select another partition.
bool FitsExactly(const Site& site, const Value& value, const HiveType& type) {
  const std::string given = ScalarText(site.Evaluate(value).value_or(Scalar()), value.type);
  return format::ColumnBuilder(type).AppendText(given);
}

bool HasAction(const Change& change, Action::Kind kind) {
  return std::ranges::count(change.actions, kind, &Action::kind) > 0;
}

bool MergesIntoRows(const Change& change) {
  return change.source &&
         (HasAction(change, Action::Kind::kUpdate) || HasAction(change, Action::Kind::kDelete));
}

}  // namespace

std::vector<Column> Translator::ChooseColumns(const std::vector<Expression>& names,
                                              const std::vector<Column>& columns,
                                              const client::TableInfo& table) {
  std::vector<Column> chosen;
  for (const Expression& name : names) {
    const Column* column = skep::FindColumn(columns, name.text);
    if (skep::FindColumn(chosen, name.text) != nullptr)
      At(name.offset).Fail("column `" + name.text + "` occurs twice");
    if (column != nullptr) {
      chosen.push_back(*column);
    } else {
      At(name.offset)
          .Fail(fmt::format("`{}` is not one of the columns of {} that can be given here: {}",
                            name.text,
                            table.name.ToString(),
                            NamesOf(columns)));
    }
  }
  return names.empty() ? columns : chosen;
}

std::vector<client::Condition> Translator::TranslatePartition(
    const std::vector<PartitionTerm>& terms, const client::TableInfo& table) {
  using client::Comparison;
  static const std::map<std::string, Comparison> comparisons = {
      {"=", Comparison::kEqual},
      {"<>", Comparison::kNotEqual},
      {"!=", Comparison::kNotEqual},
      {"<", Comparison::kLess},
      {"<=", Comparison::kLessOrEqual},
      {">", Comparison::kGreater},
      {">=", Comparison::kGreaterOrEqual}};
  const std::vector<ScopeColumn> none;
  Scope scope{none};
  std::vector<client::Condition> conditions;
  for (const PartitionTerm& term : terms) {
    if (!table.partitioned())
      At(term.column.offset).Fail(table.name.ToString() + " is not partitioned");
    const std::vector<Column> column =
        ChooseColumns({term.column}, table.schema.partition_columns, table);
    if (term.comparison.empty() || column.empty()) continue;
    const Site site = At(term.value.offset);
    const Value value = Translate(term.value, scope);
    if (value.literal && value.literal->text == kDefaultPartitionValue && term.comparison == "=") {
      conditions.push_back({column[0].name, Comparison::kIsNull});
      continue;
    }
    const std::optional<Scalar> typed =
        site.Evaluate(Assign(site, GuardParameters(site, value, column[0], {}), column[0]));
    if (!typed)
      site.Fail("expected a constant; the partition of NULL is '__HIVE_DEFAULT_PARTITION__'");
    const std::string text = ScalarText(typed.value_or(Scalar()), column[0].type);
    if (!FitsExactly(site, value, column[0].type)) {
      site.Fail(fmt::format("this is not a value of `{}`, whose type is {}",
                            column[0].name,
                            column[0].type.ToString()));
    }
    conditions.push_back({column[0].name, comparisons.at(term.comparison), {text}});
  }
  return conditions;
}

std::map<std::string, Value> Translator::StaticPartition(const std::vector<PartitionTerm>& terms,
                                                         const client::TableInfo& table) {
  std::vector<Expression> names;
  for (const PartitionTerm& term : terms) {
    names.push_back(term.column);
    if (!term.comparison.empty() && term.comparison != "=")
      At(term.column.offset).Fail("expected `" + term.column.text + "` = value");
  }
  std::map<std::string, Value> values;
  for (const client::Condition& condition : TranslatePartition(terms, table)) {
    const HiveType& type = skep::FindColumn(table.schema.partition_columns, condition.column)->type;
    values[condition.column] =
        condition.values.empty()
            ? TypedNull(type)
            : Cast(At(0), MakeLiteral({TypeKind::kString}, {.text = condition.values[0]}), type);
  }
  if (ChooseColumns(names, table.schema.partition_columns, table).size() !=
      table.schema.partition_columns.size()) {
    At(names[0].offset)
        .Fail("the PARTITION clause must name all of " + NamesOf(table.schema.partition_columns));
  }
  return values;
}

Relation Translator::TranslateInsert(const Insert& insert, const client::TableInfo& table) {
  scans_.clear();
  std::map<std::string, Value> values = StaticPartition(insert.partition, table);
  std::vector<Column> open = AllColumns(table.schema);
  std::erase_if(open, [&](const Column& column) { return values.contains(column.name); });
  const std::vector<Column> targets = ChooseColumns(insert.columns, open, table);
  for (const Column& key : table.schema.partition_columns) {
    if (values.contains(key.name) || skep::FindColumn(targets, key.name) != nullptr) continue;
    At(insert.table.offset).Fail("the column list lacks the partition column `" + key.name + "`");
  }
  if (!status_.ok()) return {};

  const Query& query = insert.query;
  const Site site = At(query.offset);
  const bool plain_values = query.kind == Query::Kind::kValues && query.with.empty() &&
                            query.order_by.empty() && !query.limit;
  const From rows = AsSubquery(plain_values ? TranslateValues(query, nullptr, targets, &table)
                                            : TranslateQuery(query, nullptr),
                               {});
  if (rows.columns.size() != targets.size()) site.Fail(CountMismatch(targets, rows.columns.size()));
  for (size_t i = 0; i < targets.size() && status_.ok(); ++i) {
    values[targets[i].name] = Assign(
        site, GuardParameters(site, rows.columns[i].value, targets[i], options_.warn), targets[i]);
  }
  Relation relation;
  for (const Column& column : AllColumns(table.schema)) {
    const auto given = values.find(column.name);
    relation.columns.push_back(
        {column.name,
         given != values.end() ? given->second : DefaultOf(column, table, insert.table.offset)});
  }
  relation.sql = "SELECT " + SelectList(relation.columns) + " FROM " + rows.sql;
  return WithShared(std::move(relation));
}

Relation Translator::TranslateInsert(const Insert& insert) {
  scans_.clear();
  return TranslateQuery(insert.query);
}

// The rows of the target, joined with the source, and which action applies to each as the last
// column.
Translator::From Translator::TranslateChangeInput(const Change& change, size_t* target_columns) {
  From input = TranslateStoredSource(change.target);
  if (!status_.ok()) return {};
  *target_columns = input.columns.size();
  const std::string matched =
      std::ranges::find(input.columns, kPartitionColumn, &ScopeColumn::name)->value.sql +
      " IS NOT NULL";
  const From source = change.source ? TranslateSource(*change.source, nullptr) : From();
  input.columns.insert(input.columns.end(), source.columns.begin(), source.columns.end());
  Scope both{input.columns};
  both.in_join = change.source.has_value();
  Scope source_only{source.columns};
  const std::string condition =
      change.condition ? TranslateFilter(*change.condition, both, 0, 1) : "true";
  input.sql = !change.source
                  ? input.sql + " WHERE " + condition
                  : fmt::format("{} {} JOIN {} ON {}",
                                input.sql,
                                HasAction(change, Action::Kind::kInsert) ? "RIGHT" : "INNER",
                                source.sql,
                                condition);
  std::string choice;
  for (size_t i = 0; i < change.actions.size(); ++i) {
    const Action& action = change.actions[i];
    const bool inserts = action.kind == Action::Kind::kInsert;
    choice += fmt::format(" WHEN {}({})", inserts ? "NOT " : "", change.source ? matched : "true");
    if (action.condition)
      choice += " AND " + TranslateCondition(*action.condition, inserts ? source_only : both);
    choice += fmt::format(" THEN {}", i);
  }
  input.columns.push_back({"", "#action", {"CASE" + choice + " END", {TypeKind::kInt}}});
  input.columns.back().visibility = ScopeColumn::Visibility::kVirtual;
  return Project(std::move(input));
}

std::map<std::string, Value> Translator::TranslateAssignments(const Action& action, Scope& scope) {
  if (action.kind == Action::Kind::kDelete) return {};
  const client::TableInfo& table = scans_[0].table;
  const std::vector<Column> targets =
      ChooseColumns(action.columns, AllColumns(table.schema), table);
  if (targets.size() != action.values.size())
    At(action.offset).Fail(CountMismatch(targets, action.values.size()));
  std::map<std::string, Value> values;
  for (size_t i = 0; i < targets.size() && status_.ok(); ++i) {
    const std::string& name = targets[i].name;
    const bool partitions = skep::FindColumn(table.schema.partition_columns, name) != nullptr;
    if (action.kind == Action::Kind::kUpdate &&
        (partitions || std::ranges::count(table.schema.bucketing.columns, name) > 0)) {
      At(action.columns[i].offset)
          .Fail(fmt::format(
              "the {} column `{}` cannot be updated; delete the rows and insert them again",
              partitions ? "partition" : "bucket",
              name));
    }
    values[name] = TranslateAssigned(action.values[i], targets[i], table, scope);
  }
  for (const Column& column : table.schema.columns) {
    if (action.kind == Action::Kind::kInsert && !values.contains(column.name))
      values[column.name] = DefaultOf(column, table, action.offset);
  }
  for (const Column& key : table.schema.partition_columns) {
    if (action.kind == Action::Kind::kUpdate || values.contains(key.name)) continue;
    At(action.offset).Fail("the column list lacks the partition column `" + key.name + "`");
  }
  return values;
}

Relation Translator::TranslateChange(const Change& change) {
  for (const Source& definition : change.with) common_tables_.push_back(&definition);
  size_t target_columns = 0;
  const From input = TranslateChangeInput(change, &target_columns);
  if (!status_.ok()) return {};
  const std::vector<ScopeColumn> source(
      input.columns.begin() + static_cast<ptrdiff_t>(target_columns), input.columns.end());
  Scope both{input.columns};
  Scope source_only{source};
  const Value& chosen = input.columns.back().value;
  Relation relation{.columns = {{"action", chosen}}};
  for (const std::string_view name :
       {kPartitionColumn, kRowIdColumns[0], kRowIdColumns[1], kRowIdColumns[2]}) {
    relation.columns.push_back(
        {std::string(name), std::ranges::find(input.columns, name, &ScopeColumn::name)->value});
  }

  const std::vector<Column>& columns = scans_[0].columns;
  std::vector<std::string> cases(columns.size());
  std::vector<bool> is_assigned(columns.size());
  for (size_t number = 0; number < change.actions.size(); ++number) {
    const Action& action = change.actions[number];
    const std::map<std::string, Value> values =
        TranslateAssignments(action, action.kind == Action::Kind::kInsert ? source_only : both);
    for (size_t i = 0; i < columns.size(); ++i) {
      const auto value = values.find(columns[i].name);
      if (value == values.end() && action.kind != Action::Kind::kUpdate) continue;
      if (value != values.end()) is_assigned[i] = true;
      cases[i] += fmt::format(" WHEN {} THEN {}",
                              number,
                              (value != values.end() ? value->second : input.columns[i].value).sql);
    }
  }
  for (size_t i = 0; i < columns.size(); ++i) {
    const Value value{
        is_assigned[i] ? "CASE " + chosen.sql + cases[i] + " END" : input.columns[i].value.sql,
        columns[i].type};
    relation.columns.push_back({columns[i].name, cases[i].empty() ? TypedNull(value.type) : value});
  }
  // A matched row that no action applies to still counts as a match.
  relation.sql = fmt::format("SELECT {} FROM {} WHERE {} IS NOT NULL",
                             SelectList(relation.columns),
                             input.sql,
                             chosen.sql);
  if (MergesIntoRows(change))
    relation.sql += " OR " + relation.columns[kPartitionIndexColumn].value.sql + " IS NOT NULL";
  return WithShared(std::move(relation));
}

}  // namespace skep::sql
