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
  void get_catalog(hive::GetCatalogResponse& result, const hive::GetCatalogRequest& given) override;
  // Hive begins every statement with this.
  void flushCache() override { caller_.MarkAsHive(); }
  void shutdown() override {}

 private:
  Caller& caller_;
};

}  // namespace skep::thrift
