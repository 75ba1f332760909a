#include <algorithm>
#include <map>
#include <utility>

#include "client/metastore/broken_views.h"
#include "client/metastore/cutover.h"
#include "client/metastore/fence.h"
#include "client/metastore/follow_plan.h"
#include "client/metastore/hive_definition.h"
#include "client/metastore/hive_survey.h"
#include "client/metastore/table_import.h"
#include "client/session/definitions.h"
#include "client/session/registration.h"
#include "client/session/session_impl.h"
#include "proto/wire/catalog_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hive_view.h"
#include "storage/model/properties/ownership.h"

namespace skep::client {
namespace {

class HivePromotion {
 public:
  explicit HivePromotion(Cutover& cutover)
      : c_(cutover), database_(cutover.options.tables.names.front().database) {}

  absl::StatusOr<std::vector<TableInfo>> Run() && {
    SKEP_RETURN_IF_ERROR(CheckFenceHolds(c_.metastore));
    SKEP_ASSIGN_OR_RETURN(owner_, FenceNameOf(c_.session));
    SKEP_RETURN_IF_ERROR(RenewFences());
    SKEP_RETURN_IF_ERROR(Check());
    if (c_.options.dry_run) return std::move(promoted_);
    const absl::Status status = Promote();
    c_.GuardDatabases();
    SKEP_RETURN_IF_ERROR(status);
    return std::move(promoted_);
  }

 private:
  absl::Status Promote() {
    if (absl::Status taken = promoted_.empty() ? absl::OkStatus() : FenceAndCommit(); !taken.ok()) {
      if (!c_.LiftFences().ok())
        c_.warn(
            "some tables may stay fenced in Hive; run this again, or undo it with `skepctl "
            "failback`");
      return taken;
    }
    return Annotate(c_.FinishPromotion({database_}),
                    "the tables are promoted, but run this again to finish");
  }

  // Those that are not promoted yet. Nothing may stay behind.
  absl::StatusOr<std::set<TableName>> Choose(const std::vector<ReplicatedTable>& round,
                                             const HiveSnapshot& hive,
                                             Obstacles& obstacles) {
    SKEP_ASSIGN_OR_RETURN(own_, ListChosen(c_.session, c_.options.tables));
    std::set<TableName> names;
    for (const auto& [name, table] : hive.tables()) {
      if (table.fence != owner_ || (own_.contains(name) && Ownership(own_.at(name)).is_followed()))
        names.insert(name);
    }
    for (const ReplicatedTable& table : round) {
      const bool was_promoted = hive.tables().contains(table.name) && !names.contains(table.name);
      if (table.outcome != ReplicatedTable::Outcome::kSkipped || was_promoted) continue;
      obstacles.Add(table.name,
                    table.reason + ". To leave it in Hive, move it to another database there");
      names.erase(table.name);
    }
    SKEP_RETURN_IF_ERROR(obstacles.AddActivity(c_.metastore, c_.fs, hive, names));
    return names;
  }

  // The server checks the directory as it does for an import.
  absl::StatusOr<v1::InspectTableResponse> Inspect(const HiveTable& table,
                                                   const TxnSnapshot& txns) {
    SKEP_RETURN_IF_ERROR(c_.options.poll());
    TableRow row = table.catalog.row;
    if (IsHiveView(row.properties)) return CannotMove(row.name, kWhyViewStays);
    if (!IsTransactional(row.kind)) return v1::InspectTableResponse();
    row.properties[kFollowedMetastoreProperty] = c_.connection.uris;
    v1::InspectTableRequest inspect;
    v1::RegisterTableRequest& request = *inspect.mutable_request() =
        wire::RequestToRegister(wire::RequestToCreate(row));
    request.set_valid_txns(FormatTxnList(txns));
    request.set_valid_write_ids(FormatWriteIdList(table.write_ids));
    auto found = CallInspect(c_.session, std::move(inspect));
    const std::string parent = fs::ParentPath(row.location);
    if (!IsInRoots(parent, roots_) ||
        (ReasonOf(found.status()) == ErrorReason::kLocationNotAllowed &&
         MetadataOf(found.status()).contains("roots"))) {
      return CannotMove(row.name,
                        Printable(row.location) +
                            " is below no warehouse root that the daemon can reach; add Hive's "
                            "warehouse to warehouse.roots, and restart skepd. If the table lies "
                            "outside that warehouse, add " +
                            Printable(parent));
    }
    // An open write is an obstacle of its own. A directory that the round has not missed is
    // created.
    if (!found.ok() &&
        (!table.write_ids.ids.open.empty() || absl::IsNotFound(c_.fs.Stat(row.location).status())))
      return v1::InspectTableResponse();
    SKEP_RETURN_IF_ERROR(Annotate(found.status(), row.name.ToString()));
    return found;
  }

  absl::Status CheckDatabase(bool sets_fences, Obstacles& obstacles) {
    SKEP_ASSIGN_OR_RETURN(const hive::Database database, c_.metastore.GetDatabase(database_));
    if (sets_fences) SKEP_RETURN_IF_ERROR(obstacles.AddFixedTypes(c_.metastore, database));
    SKEP_ASSIGN_OR_RETURN(definition_, hive::ToCatalog(WithoutGuard(database)));
    return absl::OkStatus();
  }

  absl::Status WarnOfWayBack() {
    SKEP_ASSIGN_OR_RETURN(const bool is_hive3, IsHive3(c_.metastore));
    SKEP_ASSIGN_OR_RETURN(const auto views, FindViewsBySource(c_.metastore));
    for (const TableInfo& table : promoted_) {
      const auto warn = [&](const std::string& why) {
        c_.warn(table.name.ToString() + ": a failback would be refused, because " + why);
      };
      for (auto [view, end] = views.equal_range(table.name); view != end; ++view) {
        if (view->second.database != database_)
          warn("Hive's materialized view " + view->second.ToString() +
               " reads it. That view can no longer be rebuilt, so drop it there");
      }
      if (const std::string why = WhyHiveCannotKeep(table); !why.empty()) warn(why);
      if (is_hive3 && IsTransactional(table.kind) && !c_.fs.RenamesAtomically(table.location))
        warn(
            "Hive 3 cannot read the names of compactions on an object store, until each compacted "
            "partition is rewritten with INSERT OVERWRITE");
    }
    return absl::OkStatus();
  }

  void ReportLateWrites(const std::vector<ReplicatedTable>& round, const HiveSnapshot& hive) {
    for (const ReplicatedTable& table : round) {
      const auto fence = hive.tables().find(table.name);
      if (IsLeftBehind(table) && fence != hive.tables().end() &&
          !fence->second.FindLateWrite().empty())
        c_.ReportProblem(table.name.ToString() + ": " + table.reason);
    }
  }

  absl::Status InspectAll(const HiveSnapshot& hive,
                          const std::set<TableName>& names,
                          Obstacles& obstacles) {
    for (const TableName& name : names) {
      const HiveTable& table = hive.tables().at(name);
      const auto found = Inspect(table, hive.txns());
      SKEP_RETURN_IF_ERROR(obstacles.Keep(found.status()));
      if (!found.ok()) continue;
      for (const std::string& note : found->notes()) c_.warn(name.ToString() + ": " + note);
      promoted_.push_back({table.catalog.row});
      last_write_ids_[name] = table.write_ids.ids.high;
    }
    return absl::OkStatus();
  }

  // Refusals come here, where Hive's users do not notice them.
  absl::Status Check() {
    SKEP_ASSIGN_OR_RETURN(const auto round, c_.RunRound());
    SKEP_ASSIGN_OR_RETURN(const auto status, c_.session.impl().Call(v1::GetStatusRequest()));
    roots_.assign(status.warehouse_roots().begin(), status.warehouse_roots().end());
    HiveSnapshot hive(c_.metastore, c_.options.poll);
    SKEP_RETURN_IF_ERROR(hive.Take(c_.options.tables));
    Obstacles obstacles;
    SKEP_ASSIGN_OR_RETURN(const std::set<TableName> names, Choose(round, hive, obstacles));
    SKEP_RETURN_IF_ERROR(CheckDatabase(/*sets_fences=*/!names.empty(), obstacles));
    SKEP_RETURN_IF_ERROR(InspectAll(hive, names, obstacles));
    ReportLateWrites(round, hive);
    SKEP_RETURN_IF_ERROR(WarnOfWayBack());
    SKEP_RETURN_IF_ERROR(WarnOfBrokenViews(c_, promoted_));
    return obstacles.ToStatus().ok() ? absl::OkStatus() : Refuse(obstacles);
  }

  // The round and the server name only the first obstacle of each table.
  absl::Status Refuse(Obstacles& obstacles) {
    SKEP_ASSIGN_OR_RETURN(
        const auto surveys,
        SurveyMetastore({c_.fs, c_.session.impl().clock()}, c_.metastore, c_.options.tables));
    obstacles.AddOthers(surveys);
    return obstacles.ToStatus();
  }

  bool IsAsFollowed(const HiveTable& table) const {
    const auto replica = own_.find(table.catalog.row.name);
    return replica != own_.end() &&
           PropertyIgnoreCase(replica->second.properties, kDigestProperty) == table.digest;
  }

  absl::StatusOr<v1::ReplicaChange> PromotionOf(const HiveTable& table, const TxnSnapshot& txns) {
    TableRow row = table.catalog.row;
    if (table.fence != owner_ || !table.FindLateWrite().empty() || !IsAsFollowed(table))
      return CannotMove(row.name, "Hive has just changed it; stop Hive's writers, and try again");
    if (IsTransactional(row.kind)) {
      // Hive reads a partition without a directory as an empty one. To Skep it is damage.
      SKEP_ASSIGN_OR_RETURN(auto partitions, c_.session.ListPartitions(row.name));
      partitions.emplace_back();
      for (const std::string& name : partitions)
        SKEP_RETURN_IF_ERROR(c_.fs.CreateDirectories(PartitionDirectory(row.location, name)));
      row.properties[kUnfinishedPromotionProperty] = c_.connection.uris;
    }
    SKEP_ASSIGN_OR_RETURN(const auto found, Inspect(table, txns));
    const auto& marks = found.table().properties();
    if (const auto mark = marks.find(kUpgradePendingProperty); mark != marks.end())
      row.properties[kUpgradePendingProperty] = mark->second;
    v1::ReplicaChange change;
    change.set_kind(v1::ReplicaChange::KIND_PROMOTE);
    change.set_table_id(own_.at(row.name).id.value());
    DescribeAsReplica(row, table, c_.connection.uris, change);
    change.mutable_definition()->set_adopted_txn_bound(found.table().adopted_txn_bound());
    *change.mutable_definition()->mutable_adopted_aborted_txns() =
        found.table().adopted_aborted_txns();
    wire::ToProto({{"", kUnfinishedImportKey, "1"}}, change.mutable_attachments());
    return change;
  }

  absl::Status FenceAndCommit() {
    SKEP_ASSIGN_OR_RETURN(const auto probe, c_.Begin());
    SKEP_RETURN_IF_ERROR(ReplicaCommitter(c_.session, *probe).Probe());
    for (const auto& [name, write_id] : last_write_ids_) {
      // LiftFences goes by the replicas.
      if (own_.contains(name))
        SKEP_RETURN_IF_ERROR(c_.ChangeFence(own_.at(name), owner_, write_id));
    }
    SKEP_RETURN_IF_ERROR(probe->Commit());
    return Commit();
  }

  // Those that are left have no directory, but the cleaner would take the one that Skep makes.
  absl::Status FinishDrops(const std::set<TableName>& tables) {
    SKEP_ASSIGN_OR_RETURN(const auto entries, c_.metastore.CompactionsIn(hive::kStateReady));
    for (const hive::CompactionEntry& entry : entries) {
      if (!IsPendingDrop(entry) || !tables.contains(TableOf(entry))) continue;
      hive::CompactionInfoStruct drop;
      drop.__set_id(entry.id);
      drop.__set_dbname(entry.dbname);
      drop.__set_tablename(entry.tablename);
      drop.__set_partitionname(entry.partitionname);
      drop.__set_type(entry.type);
      SKEP_RETURN_IF_ERROR(c_.metastore.MarkCleaned(drop));
    }
    return absl::OkStatus();
  }

  absl::Status Commit(int attempts_left = 5) {
    SKEP_ASSIGN_OR_RETURN(const auto round, c_.RunRound());
    SKEP_ASSIGN_OR_RETURN(const auto txn, c_.Begin());
    HiveSnapshot hive(c_.metastore, c_.options.poll);
    SKEP_RETURN_IF_ERROR(hive.Take(c_.options.tables));
    Obstacles obstacles;
    SKEP_ASSIGN_OR_RETURN(const std::set<TableName> names, Choose(round, hive, obstacles));
    SKEP_RETURN_IF_ERROR(obstacles.ToStatus());
    // Hive's cleaner gives up its entries once it sees the fence, which changes their tables'
    // digests.
    const auto is_as_followed = [&](const TableName& name) {
      return IsAsFollowed(hive.tables().at(name));
    };
    if (attempts_left > 1 && !std::ranges::all_of(names, is_as_followed)) {
      SKEP_RETURN_IF_ERROR(txn->Commit());
      return Commit(attempts_left - 1);
    }
    SKEP_RETURN_IF_ERROR(FinishDrops(names));
    return TakeTables(*txn, hive, names);
  }

  absl::Status TakeTables(Transaction& txn,
                          const HiveSnapshot& hive,
                          const std::set<TableName>& names) {
    std::vector<v1::ReplicaChange> changes;
    for (const TableName& name : names) {
      SKEP_ASSIGN_OR_RETURN(changes.emplace_back(),
                            PromotionOf(hive.tables().at(name), hive.txns()));
    }
    v1::UpdateDatabaseRequest update;
    update.set_name(database_);
    *update.mutable_definition() = wire::RequestToCreate(definition_.row);
    wire::ToProto({definition_.attachment()}, update.mutable_attachments());
    SKEP_RETURN_IF_ERROR(c_.session.impl().Call(std::move(update)).status());
    return ReplicaCommitter(c_.session, txn).Commit(std::move(changes));
  }

  // The server leaves out write ids when a table gets this mark.
  absl::Status PartWriteIds(const TableInfo& table, const hive::Table& fence) const {
    if (c_.options.dry_run || WriteIdOfFence(fence) >= table.next_write_id.value())
      return absl::OkStatus();
    return SetMark(c_.session, table.name, kUnfinishedPromotionProperty, c_.connection.uris);
  }

  // Returns the tables whose fences must be defined anew.
  absl::StatusOr<std::vector<TableInfo>> ReviewFences() {
    SKEP_ASSIGN_OR_RETURN(const auto fences, FindFences(c_, owner_));
    std::vector<TableInfo> renewed;
    for (const auto& [name, table] : own_) {
      if (!Ownership(table).may_write()) continue;
      SKEP_ASSIGN_OR_RETURN(const bool is_half, IsHalfDefinedInHive(c_.session, name));
      const auto fence = fences.find(table.id);
      const bool is_open =
          table.kind != TableKind::kView && fence != fences.end() && !IsSealed(fence->second);
      if (!is_half && !is_open) continue;
      c_.warn(name.ToString() + " is promoted, but its fence in Hive is unfinished; " +
              (c_.options.dry_run ? "run this without --dry-run" : "finishing it"));
      if (is_half) {
        renewed.push_back(table);
      } else if (IsTransactional(table.kind)) {
        SKEP_RETURN_IF_ERROR(PartWriteIds(table, fence->second));
      }
    }
    return renewed;
  }

  // An interrupted failback may have left a promoted table without its fence. Release 0.5.0 left
  // one that is not sealed, and from whose write ids Skep's own go on.
  absl::Status RenewFences() {
    SKEP_ASSIGN_OR_RETURN(const auto txn, c_.Begin());
    SKEP_ASSIGN_OR_RETURN(own_, ListChosen(c_.session, c_.options.tables));
    if (!c_.options.dry_run) SKEP_RETURN_IF_ERROR(DropTrials(c_));
    SKEP_ASSIGN_OR_RETURN(const std::vector<TableInfo> renewed, ReviewFences());
    if (!renewed.empty() && !c_.options.dry_run)
      SKEP_RETURN_IF_ERROR(DefineInHive(c_, *txn, renewed, owner_, HiveGets::kSealedFence));
    return txn->Commit();
  }

  Cutover& c_;
  const std::string database_;
  std::string owner_;
  std::vector<std::string> roots_;
  hive::CatalogDatabase definition_;
  std::map<TableName, TableInfo> own_;
  std::vector<TableInfo> promoted_;
  std::map<TableName, int64_t> last_write_ids_;  // of those
};

}  // namespace

absl::StatusOr<std::vector<TableInfo>> PromoteFromHive(Cutover& cutover) {
  return HivePromotion(cutover).Run();
}

}  // namespace skep::client
