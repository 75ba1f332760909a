#pragma once

// Hive has no read-only tables. So a table that Skep owns is fenced in Hive's metastore: it becomes
// a view that cannot be queried, and whose files no drop deletes. One call sets or lifts the fence,
// and the definition, partitions and write ids stay behind it. A view is only marked.
//
// Hive 4's cleaner of aborted writes ignores all that, and judges any directory that the definition
// names by Hive's own ids, and truncate_table empties the directories of any table. So once Skep
// has the table, its fence is sealed: it loses its location and its partitions. A sealed fence is
// never lifted, only replaced by a new definition.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/hive/metastore_client.h"
#include "skep/session.h"
#include "storage/model/rows.h"

namespace skep::client {

// The name of the session's server in a fence.
absl::StatusOr<std::string> FenceNameOf(Session& session);
// Empty without a fence.
std::string OwnerOfFence(const hive::Table& table);
// Hive's last write id before a promotion. A later one belongs to a write that slipped past.
std::optional<int64_t> WriteIdOfFence(const hive::Table& table);
// Skep's table, which may have another name by now.
TableId TableOfFence(const hive::Table& table);
bool IsSealed(const hive::Table& table);
// Of any owner.
absl::StatusOr<std::vector<hive::Table>> ListFences(hive::MetastoreClient& metastore,
                                                    const std::string& database);

// With an empty `owner`, the table as it was before its fence.
hive::Table WithFence(hive::Table table, const std::string& owner);
absl::Status SetFence(hive::MetastoreClient& metastore,
                      const TableRow& own,
                      const std::string& owner,
                      std::optional<int64_t> write_id = std::nullopt);

// For the fence of anything but a view. Safe to repeat.
absl::Status Seal(hive::MetastoreClient& metastore,
                  hive::Table fence,
                  const std::function<absl::Status()>& poll);

// Hive's last write id in a definition that Skep makes for `own`.
int64_t LastWriteIdForHive(const TableRow& own);
// No reader or writer of Hive's can use it in between. The fence of a transactional table is sealed
// until SetFence.
absl::Status CreateFenced(hive::MetastoreClient& metastore,
                          const hive::Table& table,
                          const TableRow& own,
                          const std::string& owner);

// What a database needs while it has fences.
enum class DatabaseGuard {
  kNone,
  // Sets aside its no_auto_compaction=false, with which Hive 4 would overrule the fences.
  kCompactions,
  // Also makes it a source of Hive's own replication, unless it is one. Hive then refuses the drop
  // that would delete the directory with Skep's tables, but Hive 4 also refuses to set or lift a
  // fence.
  kCompactionsAndDrop,
};
absl::Status SetGuard(hive::MetastoreClient& metastore,
                      const std::string& database,
                      DatabaseGuard guard);
bool IsSourceOfReplication(const hive::Database& database);
hive::Database WithoutGuard(hive::Database database);

}  // namespace skep::client
