#pragma once

// The databases of a metastore, and the order in which to promote them.

#include <set>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/hive/metastore_client.h"
#include "storage/base/warnings.h"

namespace skep::client {

// Without `sys` and `information_schema`, through which Hive shows the metastore's own tables.
absl::StatusOr<std::set<std::string>> ListUserDatabases(hive::MetastoreClient& metastore);

// A view that reads tables of other databases.
struct CrossingView {
  TableName name;
  bool is_materialized = false;
  std::vector<TableName> sources;  // in those
};

// Without the views that have been promoted. `warn` is told of those whose text cannot be read.
absl::StatusOr<std::vector<CrossingView>> FindCrossingViews(hive::MetastoreClient& metastore,
                                                            const Warnings& warn);

// A view fails in Hive once its table is promoted, but can read a followed table in Skep. So a
// database comes before those that its views read. Databases that read each other form one group.
std::vector<std::vector<std::string>> OrderForPromotion(const std::set<std::string>& databases,
                                                        const std::vector<CrossingView>& views);

}  // namespace skep::client
