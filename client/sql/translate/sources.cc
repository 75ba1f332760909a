// The FROM clauses of Translator: tables, subqueries, joins and lateral views.

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "client/sql/translate/casts.h"
#include "client/sql/translate/functions.h"
#include "client/sql/translate/single_evaluation.h"
#include "client/sql/translate/translator.h"
#include "client/sql/translate/tuples.h"
#include "storage/base/counted.h"
#include "storage/base/text.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::sql {

Translator::From Translator::TranslateSource(const Source& source, Scope* outer) {
  if (!status_.ok()) return {};
  if (source.uses && *source.uses > 1) return TranslateShared(source);
  if (source.repetition && outer == nullptr) return TranslateRepeated(source);
  return TranslateUnshared(source, outer);
}

Translator::From Translator::TranslateUnshared(const Source& source, Scope* outer) {
  switch (source.kind) {
    case Source::Kind::kSubquery:
      return AsSubquery(TranslateQuery(*source.query, outer), source);
    case Source::Kind::kJoin:
      return TranslateJoin(source, outer);
    case Source::Kind::kLateralView:
      return TranslateLateralView(source, outer);
    case Source::Kind::kTable:
      break;
  }
  for (size_t i = common_tables_.size(); i-- > 0 && source.name.database.empty();) {
    if (common_tables_[i]->alias != source.name.table) continue;
    if (source.sample)
      At(source.sample->offset).Fail("TABLESAMPLE takes a table; filter with rand()");
    if (source.past)
      At(source.name.offset)
          .Fail("a WITH query has no history; put AS OF after each of its tables");
    Source definition = *common_tables_[i];
    if (!source.alias.empty()) definition.alias = source.alias;
    // A definition sees only those before it.
    const std::vector<const Source*> all = common_tables_;
    common_tables_.resize(i);
    From from = TranslateSource(definition, nullptr);
    common_tables_ = all;
    return from;
  }
  return TranslateStoredSource(source);
}

Translator::From Translator::TranslateStoredSource(const Source& source) {
  const client::TableInfo table = FindTable(source.name);
  From from = source.past                      ? TranslatePast(source, table)
              : table.kind == TableKind::kView ? TranslateView(source, table)
                                               : TranslateScan(source, table);
  if (source.alias.empty()) {
    for (ScopeColumn& column : from.columns) column.database = table.name.database;
  }
  return source.sample && status_.ok() ? TranslateSample(*source.sample, std::move(from), table)
                                       : from;
}

Translator::From Translator::TranslateSample(const Sample& sample,
                                             From from,
                                             const client::TableInfo& table) {
  Relation rows = SelectAll(from);
  if (sample.kind != Sample::Kind::kBucket) {
    ++unstable_;
    deterministic_ = false;
    rows.sql += sample.kind == Sample::Kind::kRows
                    ? fmt::format(" LIMIT {}", sample.number)
                    : fmt::format(" WHERE random() < {}", sample.percent / 100);
    return SelectFrom(rows, std::move(from.columns));
  }
  const bool version_2 = PropertyIgnoreCase(table.properties, kBucketingVersionProperty) == "2" ||
                         !table.schema.bucketing.bucketed();
  Expression hash{
      Expression::Kind::kCall, sample.offset, version_2 ? "murmur_hash" : "hash", sample.keys};
  for (const std::string& column : table.schema.bucketing.columns) {
    if (sample.keys.empty())
      hash.arguments.push_back({Expression::Kind::kName, sample.offset, column});
  }
  if (hash.arguments.empty())
    At(sample.offset)
        .Fail(table.name.ToString() + " has no buckets; name columns or rand() with ON");
  Scope scope{from.columns};
  rows.sql += fmt::format(" WHERE ({} & {}) % {} = {}",
                          Translate(hash, scope).sql,
                          INT32_MAX,
                          sample.buckets,
                          sample.number - 1);
  return SelectFrom(rows, std::move(from.columns));
}

client::TableInfo Translator::FindTable(const Name& name) {
  const std::string& current =
      open_views_.empty() ? options_.database : open_views_.back()->view->database;
  const auto full_name = MakeTableName(name.database.empty() ? current : name.database, name.table);
  if (full_name.ok() && open_views_.empty() && options_.find_temporary) {
    if (const client::TableInfo* temporary = options_.find_temporary(*full_name)) return *temporary;
  }
  absl::StatusOr<client::TableInfo> table =
      full_name.ok() ? options_.find_table(*full_name) : full_name.status();
  At(name.offset).Check(table.status());
  return table.ok() ? *std::move(table) : client::TableInfo();
}

Translator::From Translator::TranslateScan(const Source& source, const client::TableInfo& table) {
  const Name& name = source.name;
  budget_.AddSource(At(name.offset));
  if (!status_.ok()) return {};
  const size_t index = scans_.size();
  const TableScan& scan = scans_.emplace_back(TableScan{table, AllColumns(table.schema)});
  const std::string alias = NewAlias();
  From from{fmt::format("{}({}) {}", kScanFunction, index, alias)};
  const auto add = [&](std::string_view column,
                       const HiveType& type,
                       ScopeColumn::Visibility visibility) {
    Value value{.sql = alias + "." + IdentifierSql(column),
                .type = type,
                .origin = {{index, {std::string(column)}}}};
    from.columns.push_back(
        {source.alias.empty() ? name.table : source.alias, std::string(column), value, visibility});
    return value;
  };
  const auto partitions = std::make_shared<PartitionSource>(
      PartitionSource{index, fmt::format("{}(0) {}", kScanFunction, alias)});
  for (const Column& column : scan.columns) {
    add(column.name, column.type, ScopeColumn::Visibility::kNormal);
    if (from.columns.size() > table.schema.columns.size())
      from.columns.back().value.partitions = partitions;
  }
  constexpr auto kVirtual = ScopeColumn::Visibility::kVirtual;
  if (source.with_file_name &&
      std::ranges::count(scan.columns, kFileNameColumn, &Column::name) == 0) {
    deterministic_ = false;  // a compaction changes it
    add(kFileColumn, {TypeKind::kString}, kVirtual);
    from.columns.back().name = kFileNameColumn;
    from.columns.back().value.origin.reset();
  }
  if (!HasRowIds(table.kind)) return from;

  const HiveType id = *ParseHiveType("struct<writeid:bigint,bucketid:int,rowid:bigint>");
  add(kPartitionColumn, {TypeKind::kInt}, kVirtual);
  std::vector<Value> parts;
  for (size_t i = 0; i < id.children.size(); ++i)
    parts.push_back(add(kRowIdColumns[i], id.children[i], kVirtual));
  add("row__id", id, kVirtual);
  from.columns.back().value =
      Expand("struct_pack(writeid := {0}, bucketid := {1}, rowid := {2})", parts, id);
  return from;
}

Translator::From Translator::AsSubquery(const Relation& relation, const Source& source) {
  if (!source.columns.empty() && source.columns.size() != relation.columns.size()) {
    At(source.name.offset)
        .Fail(fmt::format("`{}` has {}, but {}",
                          source.alias,
                          Counted(std::ssize(relation.columns), "column"),
                          Counted(std::ssize(source.columns), "name")));
    return {};
  }
  budget_.AddColumns(At(source.name.offset), relation.columns.size());
  if (!status_.ok()) return {};
  const std::string alias = NewAlias();
  From from;
  std::vector<std::string> names;
  std::map<PartitionSourcePtr, std::shared_ptr<PartitionSource>> sources;  // by the inner one
  for (const auto& [name, inner] : relation.columns) {
    const size_t i = names.size();
    names.push_back(fmt::format("c{}", i));
    Value value{.sql = alias + "." + names[i],
                .type = inner.type,
                .untyped = inner.untyped,
                .origin = inner.origin,
                .parameters = inner.parameters};
    // A PartitionSource lacks the rows that an outer join adds.
    if (inner.partitions && !scans_[inner.partitions->scan].null_extended) {
      auto& outer = sources[inner.partitions];
      if (!outer)
        outer = std::make_shared<PartitionSource>(PartitionSource{inner.partitions->scan});
      outer->sql += fmt::format(", {} AS {}", inner.sql, names[i]);
      value.partitions = outer;
    }
    from.columns.push_back(
        {source.alias, source.columns.empty() ? name : source.columns[i], value});
  }
  for (const auto& [inner, outer] : sources) {
    outer->sql = fmt::format(
        "(SELECT {}{} FROM {}) {}", IdentifierSql(kRowIdColumns[2]), outer->sql, inner->sql, alias);
  }
  from.sql = fmt::format("({}) {}({})", relation.WholeSql(), alias, JoinText(names, ", "));
  return from;
}

Translator::From Translator::TranslateJoin(const Source& join, Scope* outer) {
  constexpr std::string_view kWords[] = {"INNER", "LEFT", "RIGHT", "FULL", "SEMI", "ANTI"};
  const Budget::Level level(budget_, At(join.name.offset));
  const size_t first = scans_.size();
  From left = TranslateSource(join.inputs[0], outer);
  const size_t middle = scans_.size();
  From right = TranslateSource(join.inputs[1], outer);
  const size_t end = scans_.size();
  budget_.AddJoin(At(join.name.offset),
                  join.join == JoinKind::kInner || join.join == JoinKind::kSemi ||
                      join.join == JoinKind::kAnti);
  std::string condition = MergeUsingColumns(join, &left, &right);
  From result{.columns = left.columns};
  result.columns.insert(result.columns.end(), right.columns.begin(), right.columns.end());

  // ON cannot remove the rows of a side that is kept without a match.
  const bool keeps_right = join.join == JoinKind::kRight || join.join == JoinKind::kFull;
  const bool extends_right = join.join == JoinKind::kLeft || join.join == JoinKind::kFull;
  const bool keeps_left = extends_right || join.join == JoinKind::kAnti;
  if (join.expression) {
    Scope scope{result.columns, outer};
    scope.in_join = true;
    condition = TranslateFilter(
        *join.expression, scope, keeps_left ? middle : first, keeps_right ? middle : end);
  }
  for (size_t i = first; i < end; ++i)
    scans_[i].null_extended |= i < middle ? keeps_right : extends_right;
  for (size_t i = 0; i < result.columns.size(); ++i)
    result.columns[i].null_extended |= i < left.columns.size() ? keeps_right : extends_right;
  if (join.join == JoinKind::kSemi || join.join == JoinKind::kAnti)
    result.columns = std::move(left.columns);
  result.sql = fmt::format(
      "({} {} JOIN {} ON {})", left.sql, kWords[static_cast<int>(join.join)], right.sql, condition);
  return result;
}

// Returns the join's condition. The merged columns go to the front of `left`.
std::string Translator::MergeUsingColumns(const Source& join, From* left, From* right) {
  const Site site = At(join.name.offset);
  std::string condition = "true";
  std::vector<ScopeColumn> merged;
  for (const std::string& name : join.columns) {
    std::vector<Value> sides;
    for (From* side : {left, right}) {
      const size_t before = sides.size();
      for (ScopeColumn& column : side->columns) {
        if (column.name != name || column.visibility != ScopeColumn::Visibility::kNormal) continue;
        column.visibility = ScopeColumn::Visibility::kQualified;
        sides.push_back(column.value);
      }
      if (sides.size() != before + 1)
        return site.Fail("each side of the join needs one column `" + name + "`").sql;
    }
    const std::vector<Value> keys = UnifyForComparison(site, sides);
    condition += " AND " + AsJoinKey(site, keys[0]).sql + " = " + keys[1].sql;
    merged.push_back({"",
                      name,
                      join.join == JoinKind::kFull
                          ? Expand("coalesce({0}, {1})", keys, keys[0].type)
                          : sides[join.join == JoinKind::kRight ? 1 : 0]});
  }
  left->columns.insert(left->columns.begin(), merged.begin(), merged.end());
  return condition;
}

Translator::From Translator::TranslateLateralView(const Source& view, Scope* outer) {
  const Expression& call = *view.expression;
  const Budget::Level level(budget_, At(call.offset));
  From input = view.inputs.empty() ? From{"(SELECT 1)"} : TranslateSource(view.inputs[0], outer);
  Scope scope{input.columns, outer};
  std::vector<Value> arguments = TranslateAll(call.arguments, scope);
  // Each generated column names the argument.
  if (!arguments.empty() && !CanRepeat(arguments[0])) {
    input.columns.push_back({.value = arguments[0]});
    input = Project(std::move(input));
    if (!status_.ok()) return {};
    arguments[0] = input.columns.back().value;
    input.columns.pop_back();
  }
  const std::vector<GeneratedColumn> generated = Generate({At(call.offset), call.text, arguments});
  std::vector<ScopeColumn> columns = std::move(input.columns);
  if (!view.columns.empty() && view.columns.size() != generated.size()) {
    At(call.offset)
        .Fail(call.text + " returns " + Counted(std::ssize(generated), "column") +
              " here; name each one");
    return {};
  }
  for (size_t i = 0; i < generated.size(); ++i) {
    const Value& list = generated[i].list;
    const std::string_view rows =
        view.join == JoinKind::kLeft ? "CASE WHEN len({0}) > 0 THEN {0} ELSE [NULL] END" : "{0}";
    const Value element =
        generated[i].is_only_row
            ? Value{list.sql, list.type}
            : Expand("unnest({0})", {Expand(rows, {list}, list.type)}, list.type.children[0]);
    columns.push_back(
        {view.alias, view.columns.empty() ? generated[i].name : view.columns[i], element});
  }
  return Project({std::move(input.sql), std::move(columns)});
}

Translator::From Translator::Project(From from) {
  const Relation relation = SelectAll(from);
  return SelectFrom(relation, std::move(from.columns));
}

Relation Translator::SelectAll(const From& from) {
  Relation relation;
  for (const ScopeColumn& column : from.columns)
    relation.columns.push_back({column.name, column.value});
  relation.sql = "SELECT " + SelectList(relation.columns) + " FROM " + from.sql;
  return relation;
}

Translator::From Translator::SelectFrom(const Relation& relation,
                                        std::vector<ScopeColumn> columns) {
  From subquery = AsSubquery(relation, {});
  for (size_t i = 0; i < subquery.columns.size(); ++i) columns[i].value = subquery.columns[i].value;
  return {std::move(subquery.sql), std::move(columns)};
}

}  // namespace skep::sql
