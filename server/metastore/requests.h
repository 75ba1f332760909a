#pragma once

#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "client/hive/metastore_client.h"
#include "storage/model/compaction.h"
#include "storage/model/table.h"

namespace skep::metastore {

// Starts the names of Skep's workers and initiators. When Hive's initiator starts, it takes back
// the entries of all workers whose names begin with its host name.
inline constexpr std::string_view kNamePrefix = "skep-";

// The properties of a request: "COUNT:", then "LENGTH:TEXT" for each key and value.
// Errors: kInvalidRequest.
absl::StatusOr<Properties> ParseRequestProperties(std::string_view text);

// What the metastore's mark calls need to identify the entry.
hive::CompactionInfoStruct InfoOf(const hive::CompactionEntry& entry);

CompactionType TypeOf(hive::CompactionType::type type);

// Queues a request like `info`. The metastore declines while another one for the same table or
// partition is waiting or running, which is no error.
absl::Status Enqueue(hive::MetastoreClient& client,
                     const hive::CompactionInfoStruct& info,
                     const std::string& initiator,
                     std::string_view reason);

}  // namespace skep::metastore
