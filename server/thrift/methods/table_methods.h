#pragma once

#include "proto/hive/MetastoreService.h"
#include "server/thrift/caller.h"
#include "server/thrift/directories.h"

namespace skep::thrift {

// Creates, drops and truncates tables and views.
class TableMethods : public virtual hive::MetastoreServiceIf {
 public:
  explicit TableMethods(Caller& caller) : caller_(caller) {}

  void create_table(const hive::Table& given) override { Create(given, {}); }
  void create_table_with_environment_context(const hive::Table& given) override {
    Create(given, {});
  }
  void create_table_with_constraints(const hive::Table& given,
                                     const std::vector<hive::SQLPrimaryKey>& primary_keys,
                                     const std::vector<hive::SQLForeignKey>& foreign_keys,
                                     const std::vector<hive::SQLUniqueConstraint>& unique,
                                     const std::vector<hive::SQLNotNullConstraint>& not_null,
                                     const std::vector<hive::SQLDefaultConstraint>& defaults,
                                     const std::vector<hive::SQLCheckConstraint>& checks) override;
  void create_table_req(const hive::CreateTableRequest& given) override;
  void translate_table_dryrun(hive::Table& result, const hive::CreateTableRequest& given) override;
  void drop_table(Text database, Text table, bool delete_data) override;
  void drop_table_with_environment_context(Text database, Text table, bool delete_data) override;
  void drop_table_req(const hive::DropTableRequest& given) override {
    drop_table(DatabaseOf(given), given.tableName, given.deleteData);
  }
  void truncate_table(Text database, Text table, const Strings& partitions) override {
    Truncate(database, table, partitions, WriteId());
  }
  void truncate_table_req(hive::Empty& result, const hive::TruncateTableRequest& given) override;

 private:
  std::optional<PlannedTables::Plan> PlanOf(const TableRow& table);
  void ForgetPlan(const TableName& table);
  // Throws unless `given` comes from the statement that the plan was made for.
  void CheckFollowsPlan(const hive::Table& given,
                        const TableRow& table,
                        const PlannedTables::Plan& plan);
  // Converts the table, and gives it a location if it has none.
  hive::CatalogTable Prepare(hive::Table table, Vacancy vacancy);
  void Create(const hive::Table& given, std::vector<TableConstraint> constraints);
  void Define(const v1::CreateTableRequest& request, const TableRow& row, bool adopts_files);
  void Truncate(Text database, Text table, const Strings& partitions, WriteId write_id);

  Caller& caller_;
};

}  // namespace skep::thrift
