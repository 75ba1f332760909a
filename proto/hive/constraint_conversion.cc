#include "proto/hive/constraint_conversion.h"

#include <algorithm>
#include <string>
#include <utility>

#include "storage/base/text.h"

namespace skep::hive {
namespace {

using Kind = TableConstraint::Kind;

// Hive lists a key's columns in any order. A key without a name begins with its first column.
template <class Entry>
std::vector<Entry> InKeyOrder(std::vector<Entry> entries, std::string Entry::* name) {
  if constexpr (requires(Entry entry) { entry.key_seq; }) {
    std::ranges::stable_sort(entries, {}, [&](const Entry& entry) {
      return std::pair(entry.*name, (entry.*name).empty() ? 0 : entry.key_seq);
    });
  }
  return entries;
}

// Joins the entries of one kind into constraints.
template <class Entry>
void AddConstraints(const std::vector<Entry>& entries,
                    Kind kind,
                    std::string Entry::* name,
                    std::vector<TableConstraint>& all) {
  const size_t first = all.size();
  for (const Entry& entry : InKeyOrder(entries, name)) {
    bool continues = false;
    if constexpr (requires { entry.key_seq; }) {
      continues = all.size() > first && all.back().name == AsciiLower(entry.*name) &&
                  (entry.key_seq > 1 || !all.back().name.empty());
    }
    if (!continues) {
      all.push_back({.name = AsciiLower(entry.*name),
                     .kind = kind,
                     .rely = entry.rely_cstr,
                     .enabled = entry.enable_cstr,
                     .validated = entry.validate_cstr});
    }
    TableConstraint& constraint = all.back();
    if constexpr (requires { entry.fkcolumn_name; }) {
      constraint.columns.push_back(entry.fkcolumn_name);
      constraint.parent = {AsciiLower(entry.pktable_db), AsciiLower(entry.pktable_name)};
      constraint.parent_columns.push_back(entry.pkcolumn_name);
    } else if (!entry.column_name.empty()) {
      constraint.columns.push_back(entry.column_name);
    }
    if constexpr (requires { entry.default_value; }) constraint.expression = entry.default_value;
    if constexpr (requires { entry.check_expression; })
      constraint.expression = entry.check_expression;
  }
}

template <class Entry>
void AddEntries(const TableRow& table,
                const TableConstraint& constraint,
                void (Entry::*set_name)(const std::string&),
                std::vector<Entry>& entries) {
  for (size_t i = 0; i < std::max<size_t>(constraint.columns.size(), 1); ++i) {
    Entry& entry = entries.emplace_back();
    (entry.*set_name)(constraint.name);
    entry.__set_catName("hive");
    entry.__set_enable_cstr(constraint.enabled);
    entry.__set_validate_cstr(constraint.validated);
    entry.__set_rely_cstr(constraint.rely);
    if constexpr (requires { entry.key_seq; }) entry.__set_key_seq(static_cast<int32_t>(i + 1));
    if constexpr (requires { entry.default_value; })
      entry.__set_default_value(constraint.expression);
    if constexpr (requires { entry.check_expression; })
      entry.__set_check_expression(constraint.expression);
    if constexpr (requires { entry.fkcolumn_name; }) {
      entry.__set_fktable_db(table.name.database);
      entry.__set_fktable_name(table.name.table);
      entry.__set_fkcolumn_name(constraint.columns[i]);
      entry.__set_pktable_db(constraint.parent.database);
      entry.__set_pktable_name(constraint.parent.table);
      entry.__set_pkcolumn_name(constraint.parent_columns[i]);
      entry.__set_update_rule(0);
      entry.__set_delete_rule(0);
    } else {
      entry.__set_table_db(table.name.database);
      entry.__set_table_name(table.name.table);
      if (i < constraint.columns.size()) entry.__set_column_name(constraint.columns[i]);
    }
  }
}

}  // namespace

std::vector<TableConstraint> FromThrift(const SQLAllTableConstraints& all,
                                        const std::vector<TableConstraint>& existing) {
  std::vector<TableConstraint> result;
  AddConstraints(all.primaryKeys, Kind::kPrimaryKey, &SQLPrimaryKey::pk_name, result);
  AddConstraints(all.uniqueConstraints, Kind::kUnique, &SQLUniqueConstraint::uk_name, result);
  AddConstraints(all.notNullConstraints, Kind::kNotNull, &SQLNotNullConstraint::nn_name, result);
  AddConstraints(all.defaultConstraints, Kind::kDefault, &SQLDefaultConstraint::dc_name, result);
  AddConstraints(all.checkConstraints, Kind::kCheck, &SQLCheckConstraint::dc_name, result);
  AddConstraints(all.foreignKeys, Kind::kForeignKey, &SQLForeignKey::fk_name, result);
  int number = 0;
  for (TableConstraint& constraint : result) {
    while (constraint.name.empty()) {
      const std::string name = "constraint_" + std::to_string(++number);
      if (std::ranges::count(existing, name, &TableConstraint::name) +
              std::ranges::count(result, name, &TableConstraint::name) ==
          0)
        constraint.name = name;
    }
  }
  return result;
}

SQLAllTableConstraints ConstraintsOf(const TableRow& table) {
  SQLAllTableConstraints all;
  auto& is_set = all.__isset;
  is_set.primaryKeys = is_set.foreignKeys = is_set.uniqueConstraints = true;
  is_set.notNullConstraints = is_set.defaultConstraints = is_set.checkConstraints = true;
  for (const TableConstraint& one : table.constraints) {
    switch (one.kind) {
      case Kind::kPrimaryKey:
        AddEntries(table, one, &SQLPrimaryKey::__set_pk_name, all.primaryKeys);
        break;
      case Kind::kUnique:
        AddEntries(table, one, &SQLUniqueConstraint::__set_uk_name, all.uniqueConstraints);
        break;
      case Kind::kForeignKey:
        AddEntries(table, one, &SQLForeignKey::__set_fk_name, all.foreignKeys);
        break;
      case Kind::kNotNull:
        AddEntries(table, one, &SQLNotNullConstraint::__set_nn_name, all.notNullConstraints);
        break;
      case Kind::kDefault:
        AddEntries(table, one, &SQLDefaultConstraint::__set_dc_name, all.defaultConstraints);
        break;
      case Kind::kCheck:
        AddEntries(table, one, &SQLCheckConstraint::__set_dc_name, all.checkConstraints);
        break;
    }
  }
  return all;
}

}  // namespace skep::hive
