#pragma once

#include "proto/hive/MetastoreService.h"
#include "server/thrift/caller.h"

namespace skep::thrift {

class ConnectionMethods : public virtual hive::MetastoreServiceIf {
 public:
  explicit ConnectionMethods(Caller& caller) : caller_(caller) {}

  void set_ugi(Strings& result, Text user, const Strings& groups) override;
  void get_config_value(std::string& result, Text name, Text fallback) override;
  void getMetaConf(std::string& result, Text name) override { get_config_value(result, name, ""); }
  void setMetaConf(Text name, Text value) override;
  void getVersion(std::string& result) override { result = "4.0"; }
  void get_catalogs(hive::NameList& result) override { result.names = {"hive"}; }
  // Hive begins every statement with this.
  void flushCache() override { caller_.MarkAsHive(); }
  void shutdown() override {}

  // Skep has no notification log, resource plans, scheduled queries or statistics of queries, and
  // none of Hive's materialized views.
  void get_current_notificationEventId(hive::CurrentNotificationEventId& /*result*/) override {}
  void get_next_notification(hive::EmptyList& /*result*/) override {}
  void get_active_resource_plan(hive::Empty& /*result*/) override {}
  void scheduled_query_poll(hive::Empty& /*result*/) override {}
  void get_runtime_stats(std::vector<hive::Empty>& /*result*/) override {}
  void get_all_materialized_view_objects_for_rewriting(
      std::vector<hive::Table>& /*result*/) override {}
  void get_materialized_views_for_rewriting(Strings& /*result*/) override {}
  void update_transaction_statistics() override {}

 private:
  Caller& caller_;
};

}  // namespace skep::thrift
