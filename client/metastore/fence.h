#pragma once

// Hive has no read-only tables. So a table that Skep owns is fenced in Hive's metastore: it becomes
// a view that cannot be queried, and whose files no drop deletes. One call sets or lifts the fence,
// and the definition, partitions and write ids stay behind it. A view is only marked.

#include <cstdint>
#include <optional>
#include <string>

#include <absl/status/statusor.h>

#include "client/hive/metastore_client.h"
#include "skep/session.h"

namespace skep::client {

// The name of the session's server in a fence.
absl::StatusOr<std::string> FenceNameOf(Session& session);
// Empty without a fence.
std::string OwnerOfFence(const hive::Table& table);
// Hive's last write id before a promotion. A later one belongs to a write that slipped past.
std::optional<int64_t> WriteIdOfFence(const hive::Table& table);
// Skep's table, which may have another name by now.
TableId TableOfFence(const hive::Table& table);

// With an empty `owner`, the table as it was before its fence.
hive::Table WithFence(hive::Table table, const std::string& owner);
absl::Status SetFence(hive::MetastoreClient& metastore,
                      const TableRow& own,
                      const std::string& owner,
                      std::optional<int64_t> write_id = std::nullopt);

// No reader or writer of Hive's can use it in between.
absl::Status CreateFenced(hive::MetastoreClient& metastore,
                          const hive::Table& table,
                          const TableRow& own,
                          const std::string& owner);

}  // namespace skep::client
