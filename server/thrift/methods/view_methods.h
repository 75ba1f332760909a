#pragma once

#include <vector>

#include "proto/hive/MetastoreService.h"
#include "server/thrift/caller.h"

namespace skep::thrift {

// Finds and rebuilds Hive's materialized views. They are created, altered and dropped as tables.
class ViewMethods : public virtual hive::MetastoreServiceIf {
 public:
  explicit ViewMethods(Caller& caller) : caller_(caller) {}

  void get_all_materialized_view_objects_for_rewriting(std::vector<hive::Table>& result) override {
    result = ViewsForRewriting("");
  }
  void get_materialized_views_for_rewriting(Strings& result, Text database) override;
  void get_materialization_invalidation_info(hive::Materialization& result,
                                             const hive::CreationMetadata& given,
                                             Text txns) override;
  void update_creation_metadata(Text catalog,
                                Text database,
                                Text view,
                                const hive::CreationMetadata& given) override;
  // Hive uses these counts of rows only to estimate the cost of a rebuild.
  void update_transaction_statistics(
      const hive::UpdateTransactionalStatsRequest& /*given*/) override {}
  void get_privilege_set(hive::PrincipalPrivilegeSet& result,
                         const hive::HiveObjectRef& given,
                         Text user) override;
  void get_lock_materialization_rebuild(hive::LockResponse& result,
                                        Text database,
                                        Text view,
                                        int64_t txn) override;
  bool heartbeat_lock_materialization_rebuild(Text database, Text view, int64_t txn) override;

 private:
  // With an empty name, of all databases that the caller may read.
  std::vector<hive::Table> ViewsForRewriting(Text database);
  hive::CatalogTable GetView(Text database, Text view);

  Caller& caller_;
};

}  // namespace skep::thrift
