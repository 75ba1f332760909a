#include "client/metastore/cutover.h"

#include <algorithm>
#include <map>
#include <utility>

#include "client/metastore/fence.h"
#include "client/metastore/follower.h"
#include "client/metastore/hive_definition.h"
#include "client/metastore/import_metastore.h"
#include "client/metastore/table_import.h"
#include "client/session/definitions.h"
#include "proto/hive/cloudera.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"
#include "storage/model/properties/ownership.h"

namespace skep::client {
namespace {

// Those that Skep may write, under any name.
absl::StatusOr<std::map<TableId, TableInfo>> ListOwnTables(Session& session) {
  SKEP_ASSIGN_OR_RETURN(auto tables, ListReadableTablesAndViews(session));
  std::map<TableId, TableInfo> own;
  for (TableInfo& table : tables) {
    if (Ownership(table).may_write()) own.emplace(table.id, std::move(table));
  }
  return own;
}

absl::Status FinishImport(Cutover& c, const std::vector<std::string>& patterns) {
  SKEP_ASSIGN_OR_RETURN(const auto report,
                        ImportMetastore(c.session, c.connection, patterns, /*dry_run=*/false));
  for (const ImportedTable& entry : report) {
    if (entry.outcome != ImportedTable::Outcome::kFailed) continue;
    // A table that was moved or made anew in Skep no longer matches its fence, and lacks nothing.
    const auto table = ParseTableName(entry.name);
    if (!table.ok() || IsImportUnfinished(c.session, *table).value_or(true))
      c.ReportProblem(entry.name + " may lack constraints or statistics until this is run again: " +
                      entry.reason);
  }
  return absl::OkStatus();
}

// Those that are chosen under Hive's name or Skep's. Returns their tables.
absl::StatusOr<std::set<TableId>> SealFences(Cutover& c,
                                             Transaction& txn,
                                             const std::map<TableId, TableInfo>& own) {
  SKEP_ASSIGN_OR_RETURN(const std::string owner, FenceNameOf(c.session));
  SKEP_ASSIGN_OR_RETURN(const auto fences, FindFences(c, owner));
  std::set<TableId> sealed;
  for (const auto& [id, fence] : fences) {
    const auto table = own.find(id);
    if (table == own.end() || table->second.kind == TableKind::kView ||
        !(c.options.tables.Contains(table->second.name) ||
          c.options.tables.Contains({fence.dbName, fence.tableName})))
      continue;
    SKEP_RETURN_IF_ERROR(txn.core()->CheckLease());
    // No mark tells whether an external table's seal was interrupted.
    if (!IsSealed(fence) || !IsTransactional(table->second.kind) ||
        table->second.properties.contains(kUnfinishedPromotionProperty))
      SKEP_RETURN_IF_ERROR(Seal(c.metastore, fence, c.options.poll));
    sealed.insert(id);
  }
  return sealed;
}

}  // namespace

absl::Status CheckFenceHolds(hive::MetastoreClient& metastore) {
  SKEP_ASSIGN_OR_RETURN(const std::string version, metastore.Version());
  if (!hive::IsCdp(version)) return absl::OkStatus();
  return MakeError(
      ErrorReason::kNotSupported,
      "the metastore is CDP's, whose cleaner would ignore the fence. To move to Skep, stop Hive, "
      "drop the followed tables, and use `skepctl import --metastore`; to go back, copy the rows",
      {{"what", "handing over tables of CDP"}});
}

absl::StatusOr<std::unique_ptr<Transaction>> Cutover::Begin() const {
  return BeginReplication(session, options.tables, options.lock, options.on_wait);
}

absl::StatusOr<std::vector<ReplicatedTable>> Cutover::RunRound() const {
  return MetastoreFollower(session, fs, connection, options).RunRound();
}

absl::Status Cutover::ChangeFence(const TableRow& own,
                                  const std::string& owner,
                                  std::optional<int64_t> write_id) {
  if (unguarded.insert(own.name.database).second)
    SKEP_RETURN_IF_ERROR(SetGuard(metastore, own.name.database, DatabaseGuard::kCompactions));
  return SetFence(metastore, own, owner, write_id);
}

absl::StatusOr<std::vector<TableName>> Cutover::LiftFences() {
  SKEP_ASSIGN_OR_RETURN(const auto txn, Begin());
  SKEP_ASSIGN_OR_RETURN(const std::string owner, FenceNameOf(session));
  SKEP_ASSIGN_OR_RETURN(const auto own, ListChosen(session, options.tables));
  std::vector<TableName> lifted;
  for (const auto& [name, table] : own) {
    if (!Ownership(table).is_followed()) continue;
    const absl::StatusOr<hive::Table> source = metastore.GetTable(name);
    if (ReasonOf(source.status()) == ErrorReason::kNoSuchTable) continue;
    SKEP_RETURN_IF_ERROR(source.status());
    if (OwnerOfFence(*source) != owner || IsSealed(*source)) continue;
    SKEP_RETURN_IF_ERROR(txn->core()->CheckLease());
    if (!options.dry_run) SKEP_RETURN_IF_ERROR(ChangeFence(table, ""));
    lifted.push_back(name);
  }
  txn->Commit().IgnoreError();  // it has held only the lock
  return lifted;
}

absl::Status Cutover::FinishPromotion(const std::vector<std::string>& patterns) {
  if (!patterns.empty()) SKEP_RETURN_IF_ERROR(FinishImport(*this, patterns));
  SKEP_ASSIGN_OR_RETURN(const auto txn, Begin());
  SKEP_ASSIGN_OR_RETURN(const auto own, ListOwnTables(session));
  SKEP_ASSIGN_OR_RETURN(const std::set<TableId> sealed, SealFences(*this, *txn, own));
  for (const auto& [id, table] : own) {
    // A chosen one without a fence is out of Hive's reach too.
    if (!table.properties.contains(kUnfinishedPromotionProperty) ||
        !(sealed.contains(id) || options.tables.Contains(table.name)))
      continue;
    SKEP_RETURN_IF_ERROR(SetMark(session, table.name, kUnfinishedPromotionProperty, ""));
  }
  return txn->Commit();
}

void Cutover::GuardDatabases() {
  const auto guard = [&](const std::string& database) -> absl::Status {
    SKEP_ASSIGN_OR_RETURN(const std::string owner, FenceNameOf(session));
    SKEP_ASSIGN_OR_RETURN(const auto own, ListOwnTables(session));
    SKEP_ASSIGN_OR_RETURN(const auto fences, ListFences(metastore, database));
    const bool is_shared = std::ranges::any_of(fences, [&](const hive::Table& fence) {
      return OwnerOfFence(fence) != owner || own.contains(TableOfFence(fence));
    });
    // The fences of an interrupted move still need to hold.
    const auto least = fences.empty() ? DatabaseGuard::kNone : DatabaseGuard::kCompactions;
    return SetGuard(metastore, database, is_shared ? DatabaseGuard::kCompactionsAndDrop : least);
  };
  for (const std::string& database : options.tables.Databases()) {
    if (const absl::Status guarded = guard(database); !guarded.ok())
      ReportProblem("until this is run again, DROP DATABASE " + database +
                    " in Hive may delete tables of Skep's: " + MessageOf(guarded));
  }
}

}  // namespace skep::client
