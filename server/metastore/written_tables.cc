#include "server/metastore/written_tables.h"

#include <string>
#include <vector>

#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::metastore {
namespace {

absl::StatusOr<std::vector<WriteIdSnapshot>> WriteIdsIn(hive::MetastoreClient& client,
                                                        const std::string& database) {
  SKEP_ASSIGN_OR_RETURN(const std::vector<TableName> tables, client.ListTables(database));
  SKEP_ASSIGN_OR_RETURN(const TxnSnapshot txns, client.GetTxns());
  return client.GetWriteIds(tables, txns);
}

}  // namespace

absl::Status ForEachWrittenTable(hive::MetastoreClient& client,
                                 const StopCheck& check_stop,
                                 std::string_view event,
                                 const std::function<absl::Status(const WriteIdSnapshot&)>& visit) {
  const auto tolerate = [&](const absl::Status& status, const std::string& name) {
    if (absl::IsUnavailable(status)) return status;
    if (!status.ok() && ReasonOf(status) != ErrorReason::kNoSuchTable) {
      Log(LogLevel::kWarn, event, {{"table", name}, {"error", MessageOf(status)}});
    }
    return check_stop();
  };
  SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> databases, client.ListDatabases());
  for (const std::string& database : databases) {
    const absl::StatusOr<std::vector<WriteIdSnapshot>> lists = WriteIdsIn(client, database);
    SKEP_RETURN_IF_ERROR(tolerate(lists.status(), database + ".*"));
    if (!lists.ok()) continue;
    for (const WriteIdSnapshot& list : *lists) {
      if (list.ids.high > 0) SKEP_RETURN_IF_ERROR(tolerate(visit(list), list.table.ToString()));
    }
  }
  return absl::OkStatus();
}

}  // namespace skep::metastore
