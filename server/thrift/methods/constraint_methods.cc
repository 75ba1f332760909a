#include "server/thrift/methods/constraint_methods.h"

#include <algorithm>
#include <utility>

#include "proto/hive/constraint_conversion.h"
#include "proto/wire/catalog_wire.h"
#include "storage/base/text.h"

namespace skep::thrift {

void CheckCatalogs(const hive::SQLAllTableConstraints& constraints) {
  const auto check = [](const auto& entries) {
    for (const auto& entry : entries) CheckCatalog(entry.catName);
  };
  check(constraints.primaryKeys);
  check(constraints.foreignKeys);
  check(constraints.uniqueConstraints);
  check(constraints.notNullConstraints);
  check(constraints.defaultConstraints);
  check(constraints.checkConstraints);
}

hive::SQLAllTableConstraints ConstraintMethods::Of(Text database, Text table) {
  const TableRow row = caller_.FindTable(database, table).value_or(hive::CatalogTable()).row;
  Constraints all = hive::ConstraintsOf(row);
  for (hive::SQLForeignKey& entry : all.foreignKeys) {
    const TableConstraint& key =
        *std::ranges::find(row.constraints, entry.fk_name, &TableConstraint::name);
    entry.__set_pk_name(caller_.Read([&](const state::State& state) {
      const TableRow* const parent = state.catalog().FindTable(key.parent_id);
      for (const TableConstraint& one : parent == nullptr ? row.constraints : parent->constraints) {
        const bool is_key = one.kind == TableConstraint::Kind::kPrimaryKey ||
                            one.kind == TableConstraint::Kind::kUnique;
        if (is_key && std::ranges::is_permutation(one.columns, key.parent_columns)) return one.name;
      }
      return std::string();
    }));
  }
  return all;
}

void ConstraintMethods::get_foreign_keys(hive::ForeignKeyList& result,
                                         const hive::ForeignKeysRequest& given) {
  CheckCatalog(given.catName);
  std::vector<hive::TableMeta> children(1);
  children[0].dbName = given.foreign_db_name;
  children[0].tableName = given.foreign_tbl_name;
  if (given.foreign_tbl_name.empty()) get_table_meta(children, given.foreign_db_name, "", {});
  const auto fits = [](Text wanted, Text name) {
    return wanted.empty() || DatabaseName(wanted) == name;
  };
  for (const hive::TableMeta& child : children) {
    for (hive::SQLForeignKey& entry : Of(child.dbName, child.tableName).foreignKeys) {
      if (fits(given.parent_db_name, entry.pktable_db) &&
          fits(given.parent_tbl_name, entry.pktable_name))
        result.entries.push_back(std::move(entry));
    }
  }
}

void ConstraintMethods::Add(Text database, Text table, const Constraints& added) {
  CheckCatalogs(added);
  const TableRow row = caller_.GetTable(database, table).row;
  v1::UpdateTableRequest request;
  *request.mutable_name() = NameOf(row.name);
  for (const TableConstraint& one : hive::FromThrift(added, row.constraints))
    wire::ToProto(one, request.add_add_constraints());
  v1::UpdateTableResponse response;
  const absl::Status status = caller_.TryCall(request, &response);
  if (absl::IsAlreadyExists(status)) Throw<hive::MetaException>(MessageOf(status));
  Check(status);
}

void ConstraintMethods::drop_constraint(const hive::DropConstraintRequest& given) {
  v1::UpdateTableRequest request;
  *request.mutable_name() = NameOf(InCatalog(given.catName, given.dbname), given.tablename);
  request.add_drop_constraints(given.constraintname);
  caller_.Call<v1::UpdateTableResponse>(request);
}

}  // namespace skep::thrift
