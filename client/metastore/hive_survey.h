#pragma once

#include <vector>

#include <absl/status/statusor.h>

#include "client/catalog/replica/replica_catalog.h"
#include "client/catalog/table_survey.h"
#include "client/hive/metastore_client.h"

namespace skep::client {

// Applies the checks of `import`, `replicate` and `promote` that need no server, and goes on after
// each obstacle. It opens no transaction and takes no lock. The result is sorted by name. A
// database whose tables cannot be listed has one entry, with the table "*". Errors: UNAVAILABLE.
absl::StatusOr<std::vector<TableSurvey>> SurveyMetastore(const SurveyContext& context,
                                                         hive::MetastoreClient& metastore,
                                                         const TableChoice& choice);

}  // namespace skep::client
