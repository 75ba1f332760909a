#pragma once

// Which tables the views in a Hive metastore read.

#include <map>
#include <set>

#include <absl/status/statusor.h>

#include "client/hive/metastore_client.h"

namespace skep::client {

// The tables and views that a view or materialized view of Hive's, Spark's or Trino's names itself.
// They need not exist. A catalog before a name is ignored, because only the engine knows to which
// metastore it leads. Errors: kInvalidRequest if the view's text cannot be read.
absl::StatusOr<std::set<TableName>> TablesReadByView(const hive::Table& view);

bool IsTrinoView(const hive::Table& view);

// The views and materialized views of all databases, without the fences of tables. One that this
// user may not see has the error instead.
absl::StatusOr<std::map<TableName, absl::StatusOr<hive::Table>>> ReadAllViews(
    hive::MetastoreClient& metastore);

}  // namespace skep::client
