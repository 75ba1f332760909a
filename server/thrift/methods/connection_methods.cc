#include "server/thrift/methods/connection_methods.h"

#include <chrono>

#include <fmt/format.h>

#include "proto/hive/table_conversion.h"
#include "server/state/hive/hive_clients.h"
#include "storage/base/text.h"

namespace skep::thrift {

void ConnectionMethods::set_ugi(Strings& result, Text user, const Strings& groups) {
  caller_.set_user(user);
  result = groups;
}

void ConnectionMethods::get_config_value(std::string& result, Text name, Text fallback) {
  result = fallback;
  if (name == "metastore.txn.timeout" || name == "hive.txn.timeout")
    result = fmt::format(
        "{}s", std::chrono::floor<std::chrono::seconds>(caller_.environment().txn_timeout).count());
  if (name == "metastore.default.partition.name" || name == "hive.exec.default.partition.name")
    result = kDefaultPartitionValue;
  if (name == "metastore.catalog.default") result = "hive";
  // Impala follows the notification log only if this is set.
  if (name.ends_with("metastore.dml.events")) {
    const auto is_kept = [](const state::State& state) {
      return state.hive_clients().notifications().enabled();
    };
    result = caller_.Read(is_kept) ? "true" : "false";
  }
  // With this, Spark reports a filter that fails instead of fetching all partitions.
  if (name.ends_with("metastore.try.direct.sql")) result = "true";
}

void ConnectionMethods::get_catalog(hive::GetCatalogResponse& result,
                                    const hive::GetCatalogRequest& given) {
  CheckCatalog(given.name);
  caller_.GetDatabase("default");  // needs a role, as the locations of databases do
  const Strings& roots = caller_.environment().roots;
  result.catalog.__set_name("hive");
  result.catalog.__set_locationUri(roots.empty() ? "" : hive::LocationUri(roots.front()));
  result.__isset.catalog = true;
}

// The settings that are accepted only choose how Hive's metastore does its work.
void ConnectionMethods::setMetaConf(Text name, Text /*value*/) {
  if (!name.ends_with("metastore.expression.proxy") &&
      !name.ends_with("metastore.client.socket.timeout") &&
      name.find("metastore.try.direct.sql") == std::string::npos)
    Unsupported("set " + Printable(name), "leave it unset");
}

}  // namespace skep::thrift
