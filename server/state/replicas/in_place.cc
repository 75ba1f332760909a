#include "server/state/replicas/in_place.h"

#include <algorithm>
#include <utility>

#include "server/state/catalog/definition_change.h"
#include "server/state/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/ownership.h"

namespace skep::state {
namespace {

bool HasUnfinishedWork(const State::Impl& s, TableId table) {
  return std::ranges::any_of(s.queue.OfTable(table), [&](CompactionId id) {
    const CompactionState state = s.queue.Find(id)->state;
    return state == CompactionState::kWorking || state == CompactionState::kReadyForCleaning;
  });
}

void TakeFromHive(State::Impl& s, TableRow& row, const TableRow& found, Unit& unit) {
  std::erase_if(row.properties,
                [](const auto& one) { return one.first.starts_with(kReplicaProperty); });
  ApplyDefinitionRules(s.registry.Find(row.id), row);
  if (!IsTransactional(row.kind)) return;
  ForgetDroppedPartitions(s, row.id, unit.seq(), unit);
  row.adopted_txn_bound = found.adopted_txn_bound;
  row.adopted_aborted_txns = found.adopted_aborted_txns;
  s.txns.Skip(row.adopted_txn_bound, unit);
  LeaveOutWriteIds(s, row, unit);
  s.changes.RecordTable(row.id, unit.seq());
}

}  // namespace

void LeaveOutWriteIds(State::Impl& s, TableRow& row, Unit& unit) {
  const int64_t last = row.next_write_id.value() - 1 + kWriteIdsBetweenOwners;
  row.properties[kLeftOutProperty] = row.next_write_id.ToString() + "-" + std::to_string(last);
  row.properties[kFormerMetastoreProperty] =
      PropertyIgnoreCase(row.properties, kUnfinishedPromotionProperty);
  row.properties[kFormerDatabaseProperty] = row.name.database;
  s.SkipWriteIds(row.id, WriteId(last), unit);
  row.next_write_id = s.registry.Find(row.id)->next_write_id;
}

bool HasOnlyFormerReplicas(const State::Impl& s,
                           const std::string& location,
                           const std::set<TableId>& dropping) {
  const Registry& registry = s.registry;
  return std::ranges::all_of(
      registry.ClaimsOn(registry.PlaceOf(location)), [&](const Claim& claim) {
        const TableRow* const former =
            dropping.contains(claim.id) ? registry.Find(claim.id) : registry.RowOfDropped(claim.id);
        return former != nullptr && Ownership(*former).is_followed();
      });
}

// The properties also bind an earlier release. Each recorded output of Hive's compactor is
// committed, whatever its transaction's id means here.
void LeaveToHive(TableRow& row) {
  std::erase_if(row.properties, [](const auto& one) {
    return AsciiEqualsIgnoreCase(one.first, "NO_CLEANUP") ||
           AsciiEqualsIgnoreCase(one.first, kPurgeProperty);
  });
  if (!IsTransactional(row.kind)) return;
  row.properties["NO_CLEANUP"] = "true";
  row.adopted_txn_bound = TxnId(kMaxForeignId);
  row.adopted_aborted_txns.clear();
}

void ForgetDroppedPartitions(State::Impl& s, TableId id, CommitSeq up_to, Unit& unit) {
  for (const auto& [partition, seq] : Registry::PartitionMap(s.registry.DroppedPartitions(id))) {
    if (seq > up_to) continue;
    s.registry.ForgetPartition(id, partition, unit);
    s.files.ErasePartition(id, partition, unit);
  }
}

void FollowExternalPartitions(State::Impl& s, TableId id, const ReplicaChange& change, Unit& unit) {
  for (const ReplicaChange::Partition& partition : change.partitions) {
    if (!partition.dropped) {
      s.registry.SetStorage(id, partition.name, partition.storage, unit);
    } else if (s.registry.HasPartition(id, partition.name)) {
      s.registry.ForgetPartition(id, partition.name, unit);
      s.attachments.EraseAll(id, partition.name, unit);
    }
  }
}

absl::Status CheckChangeOfOwner(const State::Impl& s,
                                const TableRow& table,
                                const ReplicaChange& change) {
  const TableRow& given = change.definition;
  const bool promotes = change.kind == ReplicaChange::Kind::kPromote;
  if (given.kind != table.kind || given.location != table.location ||
      Ownership(table).is_followed() != promotes)
    return InvalidField("definition",
                        table.name.ToString() + " is another kind of table, or elsewhere");
  if (!IsTransactional(table.kind)) return absl::OkStatus();
  if (given.adopted_txn_bound.value() >= kMaxForeignId ||
      !std::ranges::is_sorted(given.adopted_aborted_txns))
    return InvalidField("definition", "its adopted transactions are too large or out of order");
  const char* const operation = promotes ? "promote" : "hand back";
  if (!s.write_ids.OpenOf(table.id).empty())
    return TableMayNot(table.name, operation, "it has an open write; try again after that");
  if (!promotes && given.next_write_id != table.next_write_id)
    return TableMayNot(table.name, operation, "it has just given out a write id; try again");
  if (!promotes && HasUnfinishedWork(s, table.id))
    return TableMayNot(
        table.name, operation, "it is being compacted or cleaned; try again after that");
  return s.CheckNotDamaged(table.id);
}

void ChangeOwner(State::Impl& s, const ReplicaChange& change, Now now, Unit& unit) {
  TableRow row = *s.registry.Find(change.table);
  row.properties = change.definition.properties;
  if (change.kind == ReplicaChange::Kind::kPromote) {
    TakeFromHive(s, row, change.definition, unit);
  } else {
    for (const CompactionId compaction : s.queue.OfTable(row.id)) s.queue.Erase(compaction, unit);
    LeaveToHive(row);
  }
  s.ReplaceTable(row, now, unit);
  s.attachments.Apply(row.id, change.attachments, unit);
  // An older snapshot would choose files by the other owner's rules.
  s.registry.Alter(row.id, row.name, row.schema.columns, unit);
  if (!IsTransactional(row.kind)) return;
  // The number of Skep's last version must not come to stand for Hive's later rows.
  if (change.kind == ReplicaChange::Kind::kPromote &&
      s.history.VersionAt(row.id, Timestamp::max()) > 0) {
    s.history.AddVersion(
        row.id, {.time = now.wall, .seq = unit.seq(), .op = VersionOp::kReplicate}, unit.effects());
  }
  s.history.BeginAt(row.id, now.wall, unit.effects());
}

}  // namespace skep::state
