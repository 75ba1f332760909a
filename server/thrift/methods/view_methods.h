#pragma once

#include <vector>

#include "proto/hive/MetastoreService.h"
#include "server/thrift/caller.h"

namespace skep::thrift {

class ViewMethods : public virtual hive::MetastoreServiceIf {
 public:
  explicit ViewMethods(Caller&) {}

  void get_all_materialized_view_objects_for_rewriting(std::vector<hive::Table>&) override {}
  void get_materialized_views_for_rewriting(Strings&, Text) override {}
  void get_materialization_invalidation_info(hive::Materialization&,
                                             const hive::CreationMetadata&,
                                             Text) override {
    Refuse();
  }
  void update_creation_metadata(Text, Text, Text, const hive::CreationMetadata&) override {
    Refuse();
  }
  void update_transaction_statistics(const hive::UpdateTransactionalStatsRequest&) override {}
  void get_lock_materialization_rebuild(hive::LockResponse&, Text, Text, int64_t) override {
    Refuse();
  }
  bool heartbeat_lock_materialization_rebuild(Text, Text, int64_t) override { Refuse(); }

 private:
  [[noreturn]] static void Refuse() {
    Unsupported("keep Hive's materialized views", "create them with skepctl sql");
  }
};

}  // namespace skep::thrift
