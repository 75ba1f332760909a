#pragma once

#include "proto/hive/MetastoreService.h"
#include "server/thrift/caller.h"

namespace skep::thrift {

void CheckCatalogs(const hive::SQLAllTableConstraints& constraints);

class ConstraintMethods : public virtual hive::MetastoreServiceIf {
 public:
  explicit ConstraintMethods(Caller& caller) : caller_(caller) {}

  void get_all_table_constraints(hive::AllTableConstraintsResponse& result,
                                 const hive::TableRequest& given) override {
    result.allTableConstraints = Of(given);
  }
  void get_primary_keys(hive::PrimaryKeyList& result, const hive::TableRequest& given) override {
    result.entries = Of(given).primaryKeys;
  }
  void get_foreign_keys(hive::ForeignKeyList& result,
                        const hive::ForeignKeysRequest& given) override;
  void get_unique_constraints(hive::UniqueConstraintList& result,
                              const hive::CatalogTableRequest& given) override {
    result.entries = Of(given).uniqueConstraints;
  }
  void get_not_null_constraints(hive::NotNullConstraintList& result,
                                const hive::CatalogTableRequest& given) override {
    result.entries = Of(given).notNullConstraints;
  }
  void get_default_constraints(hive::DefaultConstraintList& result,
                               const hive::CatalogTableRequest& given) override {
    result.entries = Of(given).defaultConstraints;
  }
  void get_check_constraints(hive::CheckConstraintList& result,
                             const hive::CatalogTableRequest& given) override {
    result.entries = Of(given).checkConstraints;
  }

  void add_primary_key(const hive::PrimaryKeyList& given) override {
    Add(&Constraints::primaryKeys, given.entries);
  }
  void add_foreign_key(const hive::ForeignKeyList& given) override {
    Add(&Constraints::foreignKeys, given.entries);
  }
  void add_unique_constraint(const hive::UniqueConstraintList& given) override {
    Add(&Constraints::uniqueConstraints, given.entries);
  }
  void add_not_null_constraint(const hive::NotNullConstraintList& given) override {
    Add(&Constraints::notNullConstraints, given.entries);
  }
  void add_default_constraint(const hive::DefaultConstraintList& given) override {
    Add(&Constraints::defaultConstraints, given.entries);
  }
  void add_check_constraint(const hive::CheckConstraintList& given) override {
    Add(&Constraints::checkConstraints, given.entries);
  }
  void drop_constraint(const hive::DropConstraintRequest& given) override;

 private:
  using Constraints = hive::SQLAllTableConstraints;

  // As in Hive, a table that does not exist has none.
  Constraints Of(Text database, Text table);
  Constraints Of(const auto& request) { return Of(DatabaseOf(request), request.tblName); }

  void Add(Text database, Text table, const Constraints& added);
  template <class Entry>
  void Add(std::vector<Entry> Constraints::* kind, const std::vector<Entry>& entries) {
    if (entries.empty()) return;
    Constraints added;
    added.*kind = entries;
    if constexpr (std::is_same_v<Entry, hive::SQLForeignKey>) {
      Add(entries[0].fktable_db, entries[0].fktable_name, added);
    } else {
      Add(entries[0].table_db, entries[0].table_name, added);
    }
  }

  Caller& caller_;
};

}  // namespace skep::thrift
