#pragma once

#include <string>

#include <absl/status/status.h>

#include "client/hive/metastore_client.h"
#include "storage/base/clock.h"

namespace skep::metastore {

// Releases the entries that are marked as working but have no worker. The metastore cannot put an
// entry back, so each is marked as failed and requested again, unless it is a rebalance or the
// attempt before it was lost too.
//
// `worker` must be idle: every entry under its name is released. Another worker's entry is released
// if it started before `cutoff` and its transaction is not open.
absl::Status ReleaseLostEntries(hive::MetastoreClient& client,
                                const std::string& worker,
                                Timestamp cutoff);

}  // namespace skep::metastore
