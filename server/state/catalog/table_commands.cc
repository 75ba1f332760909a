// The registry: tables come, change and go.

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/state/catalog/constraints.h"
#include "server/state/catalog/layout_changes.h"
#include "server/state/catalog/legacy_properties.h"
#include "server/state/catalog/property_checks.h"
#include "server/state/catalog/storable_table.h"
#include "server/state/errors.h"
#include "server/state/history/row_places.h"
#include "server/state/impl.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/catalog_json.h"
#include "storage/model/hive/clustering.h"
#include "storage/model/numbered_location.h"
#include "storage/model/properties/known_properties.h"
#include "storage/model/values/partition_value.h"

namespace skep::state {

namespace {

void AddSchema(Fingerprint& print, const TableSchema& schema) {
  for (const auto* columns : {&schema.columns, &schema.partition_columns}) {
    print.Add(static_cast<int64_t>(columns->size()));
    for (const Column& c : *columns) print.Add(c.name).Add(c.type.ToString()).Add(c.comment);
  }
  print.Add(int64_t{schema.bucketing.count});
  for (const std::string& column : schema.bucketing.columns) print.Add(column);
}

int64_t TableFingerprint(const CreateTable& c) {
  Fingerprint print;
  print.Add(c.name.ToString()).Add(int64_t{c.external}).Add(static_cast<int64_t>(c.format));
  AddSchema(print, c.schema);
  for (const auto& [key, value] : c.properties) print.Add(key).Add(value);
  if (c.view) print.Add(EncodeCatalogValue(c.view));
  if (c.at_commit) print.Add(c.txn.value());
  return print.Add(c.location).value();
}

// What a scan finds may differ when it is repeated; what was asked for does not.
template <class Registration>
int64_t RegistrationFingerprint(const Registration& c) {
  return Fingerprint().Add(c.name.ToString()).Add(c.location).Add(c.asked).value();
}

absl::Status StillUnderWay(const TableName& name) {
  return MakeError(ErrorReason::kStoreBusy,
                   fmt::format("this request for {} is in progress", name.ToString()),
                   {{"table", name.ToString()}});
}

// A counter raised near its end would come round to negative ids.
absl::Status CheckForeignId(std::string_view field, int64_t id) {
  if (id <= kMaxForeignId) return absl::OkStatus();
  return InvalidField(field,
                      fmt::format("the id {} is too large: the limit is {}", id, kMaxForeignId));
}

absl::Status CheckLocationForm(const std::string& location) {
  if (location.starts_with('/') || location.find("://") != std::string::npos)
    return absl::OkStatus();
  return MakeError(
      ErrorReason::kLocationNotAllowed,
      fmt::format("\"{}\" is not an absolute path; give one inside a warehouse root", location),
      {{"path", location}});
}

// What lies in a directory that is taken over.
absl::Status CheckFoundPartition(const TableRow& row, const std::string& partition) {
  SKEP_ASSIGN_OR_RETURN(const PartitionSpec spec, ParsePartition(partition));
  return Annotate(CheckPartitionValues(spec, row.schema.partition_columns),
                  PartitionDirectory(row.location, partition));
}

// The external table that the registration converts, or null. As in Hive, EXTERNAL=FALSE asks for
// that.
const TableRow* ConvertedBy(const State::Impl& s, const RegisterTable& command) {
  const TableRow* table = FindConvertible(s, command.name, command.location);
  const auto external = command.properties.find("EXTERNAL");
  const bool asked = external != command.properties.end() && external->second == "FALSE";
  const bool fits =
      table != nullptr && table->schema == command.schema && table->format == command.format;
  return asked && fits ? table : nullptr;
}

bool HasWriteId(const TxnTable& txns, TxnId txn, TableId table) {
  const OpenTxn* const open = txns.Find(txn);
  return open != nullptr && !open->write_ids.Of(table).is_none();
}

// The uncommitted table of this name, if `txn` has created it.
const TableRow* CreatedBy(const State::Impl& s, TxnId txn, const TableName& name) {
  const TableRow* table = s.registry.FindUncommitted(name);
  return table != nullptr && HasWriteId(s.txns, txn, table->id) ? table : nullptr;
}

// Returns the transaction that is to get the command's write id.
absl::StatusOr<OpenTxn*> CheckFirstWriter(
    State::Impl& s, const CreateTable& command, const TableRow& table, Now now, Unit& unit) {
  SKEP_ASSIGN_OR_RETURN(OpenTxn* const txn, s.Use(command.txn, now, unit));
  SKEP_RETURN_IF_ERROR(s.CheckWrite(txn->row, table, "", WriteOp::kInsert).status());
  SKEP_RETURN_IF_ERROR(CheckForeignId("write_id", command.write_id.value()));
  if (command.at_commit || command.write_id >= s.retired.FirstWriteIdAt(table.location)) return txn;
  return MakeError(
      ErrorReason::kLocationNotAllowed,
      fmt::format("an earlier table at {} has used write id {}; choose another location",
                  table.location,
                  command.write_id.value()),
      {{"path", table.location}});
}

absl::Status CheckNotAlteredSince(const TxnFacts& txn, const TableRow& table) {
  if (table.altered_seq <= txn.snapshot_seq) return absl::OkStatus();
  return SnapshotTooOld(txn.id, table.name, "the table was altered after the snapshot");
}

}  // namespace

absl::StatusOr<const TableRow*> State::Impl::ResolveFor(const TxnFacts& txn,
                                                        const TableName& name) const {
  if (const TableRow* own = CreatedBy(*this, txn.id, name)) return own;
  if (const DroppedTableRow* dropped = registry.DroppedAfter(name, txn.snapshot_seq)) {
    const TableRow* const row = registry.RowOfDropped(dropped->id);
    const bool readable = row != nullptr && row->created_seq <= txn.snapshot_seq;
    return SnapshotTooOld(
        txn.id,
        name,
        fmt::format(
            "the table was dropped after the snapshot{} (a table that now "
            "has this name is a different one)",
            readable ? "; it can still be read in that snapshot, but not locked or written" : ""));
  }
  const TableRow* table = registry.Find(name);
  if (table == nullptr) return NoSuchTable(name);
  SKEP_RETURN_IF_ERROR(CheckNotAlteredSince(txn, *table));
  // Former names are not on record, so the snapshot may know another table by this one.
  if (table->created_seq > txn.snapshot_seq && registry.last_altered() > txn.snapshot_seq &&
      !HasWriteId(txns, txn.id, table->id)) {
    return SnapshotTooOld(
        txn.id,
        name,
        "the table is newer than the snapshot, and may have taken the name of a renamed one");
  }
  return table;
}

absl::StatusOr<const TableRow*> State::Impl::ResolveAsOf(const TxnFacts& txn,
                                                         const TableName& name) const {
  const TableRow* table = CreatedBy(*this, txn.id, name);
  if (table != nullptr) return table;
  // Its files stay while this snapshot lives, so the answer does, too.
  if (const DroppedTableRow* dropped = registry.DroppedAfter(name, txn.snapshot_seq)) {
    table = registry.RowOfDropped(dropped->id);
    if (table != nullptr) SKEP_RETURN_IF_ERROR(CheckNotAlteredSince(txn, *table));
  }
  if (table == nullptr) {
    SKEP_ASSIGN_OR_RETURN(table, ResolveFor(txn, name));
  }
  if (table->created_seq <= txn.snapshot_seq) return table;
  return NoSuchTable(
      name,
      fmt::format(
          "it was created after the snapshot of transaction {}; read it in a new transaction",
          txn.id.value()));
}

absl::StatusOr<TableInfo> Catalog::Create(const CreateTable& command, Now now, Unit& unit) {
  Impl& s = *impl_;
  const int64_t fingerprint = TableFingerprint(command);
  SKEP_ASSIGN_OR_RETURN(const RequestRow* known,
                        s.requests.Find(command.request, RequestKind::kCreateTable, fingerprint));
  if (known != nullptr) return s.CreatedBefore(*known, command.name);
  SKEP_RETURN_IF_ERROR(CheckSchema(command.schema));
  SKEP_RETURN_IF_ERROR(CheckPropertiesSize(command.properties));
  if (command.has_files()) SKEP_RETURN_IF_ERROR(CheckLocationForm(command.location));
  if (command.has_files() && !command.external) {
    SKEP_RETURN_IF_ERROR(CheckNewManaged(command.name, command.properties));
    SKEP_RETURN_IF_ERROR(CheckPropertyValues(command.properties));
  }
  SKEP_RETURN_IF_ERROR(
      s.registry.CheckFree(command.name, command.location, command.request, command.external));
  TableRow row;
  row.id = s.next_table;  // a foreign key may refer to its own table
  row.name = command.name;
  row.kind =
      command.external ? TableKind::kExternal : ManagedKind(command.format, command.properties);
  if (!command.has_files()) row.kind = TableKind::kView;
  row.format = command.format;
  row.location = command.location;
  row.schema = command.schema;
  row.properties = command.properties;
  row.view = command.view;
  row.files_recorded = true;
  ApplyDefinitionRules(nullptr, row, command.origin);
  SKEP_RETURN_IF_ERROR(CheckStorable(row));
  SKEP_RETURN_IF_ERROR(CheckOrderProperties(row));
  SKEP_RETURN_IF_ERROR(
      ChangeConstraints(s.registry, {.add_constraints = command.constraints}, row));
  OpenTxn* writer = nullptr;
  if (!command.write_id.is_none() || command.at_commit) {
    SKEP_ASSIGN_OR_RETURN(writer, CheckFirstWriter(s, command, row, now, unit));
  }
  if (!command.write_id.is_none()) row.next_write_id = command.write_id;
  if (command.at_commit) row.created_seq = TableRow::kUncommitted;
  const TableId id = s.AddTable(std::move(row), Impl::Added::kCreated, {}, now, unit);
  s.attachments.Apply(id, command.attachments, unit);
  if (writer != nullptr) s.GiveWriteId(*writer, id, unit);
  s.Remember(command.request, RequestKind::kCreateTable, fingerprint, id.value(), 1, now, unit);
  return s.InfoOf(*s.registry.Find(id));
}

absl::StatusOr<TableInfo> State::Impl::CreatedBefore(const RequestRow& request,
                                                     const TableName& name) const {
  if (const TableRow* row = registry.Find(TableId(request.first_id))) return InfoOf(*row);
  // dropped since; a repeat must not bring it back.
  return NoSuchTable(
      name,
      fmt::format("this request created it as table id {}, and it has since been dropped",
                  request.first_id));
}

TableId State::Impl::AddTable(TableRow row, Added how, const IdSet& aborted, Now now, Unit& unit) {
  if (IsTransactional(row.kind)) ForgetKeptAt(row.location, unit);
  row.id = next_table;
  next_table = next_table.Next();
  row.create_time = now.wall;
  const bool visible = !row.uncommitted();
  if (visible) row.created_seq = unit.seq();
  const TableId id = row.id;
  listed_at[id] = now.mono;
  const bool registered = how == Added::kRegistered;
  const IdSet inherited = !IsTransactional(row.kind) ? IdSet() : retired.Inherit(row, unit);
  registry.Add(std::move(row), unit);
  if (IsTransactional(registry.Find(id)->kind)) history.Restart(id, now.wall, unit.effects());
  if (visible) unit.events().Add(TableAddedEvent{EventTableOf(id), registered});
  write_ids.AddTable(id, aborted.With(inherited), unit);
  return id;
}

std::vector<TableId> State::Impl::EndCreations(const OpenTxn& txn, Unit& unit) {
  std::vector<TableId> created;
  for (const auto& [id, write_id] : txn.write_ids.all()) {
    const TableRow* table = registry.Find(id);
    if (table == nullptr || !table->uncommitted()) continue;
    recorder.Watch(id, "");
    registry.Change(id)->created_seq = unit.seq();
    unit.events().Add(TableAddedEvent{EventTableOf(id), false});
    created.push_back(id);
  }
  return created;
}

absl::Status Catalog::Reserve(const ReserveTable& command, Now /*now*/, Unit& /*unit*/) {
  Impl& s = *impl_;
  SKEP_RETURN_IF_ERROR(CheckLocationForm(command.location));
  // An attempt whose answer was lost may still be looking at the directory: neither unknown nor
  // done.
  if (s.registry.IsReservedBy(command.name, command.request)) return StillUnderWay(command.name);
  SKEP_ASSIGN_OR_RETURN(
      const RequestRow* known,
      s.requests.Find(
          command.request, RequestKind::kRegisterTable, RegistrationFingerprint(command)));
  if (known != nullptr) return absl::OkStatus();  // Register will answer from the record
  const bool registers = !command.asked.empty();
  const TableRow* former = registers ? FindConvertible(s, command.name, command.location) : nullptr;
  SKEP_RETURN_IF_ERROR(
      former != nullptr ? CheckConvertible(s, *former)
                        : s.registry.CheckFree(
                              command.name, command.location, command.request, command.external));
  s.registry.Reserve(command.name, command.location, command.request, command.external);
  return absl::OkStatus();
}

void Catalog::DropReservation(const TableName& name) { impl_->registry.DropReservation(name); }

std::string Catalog::FreeDefaultLocation(const TableName& name,
                                         const std::string& location,
                                         bool external,
                                         const std::set<std::string>& occupied) const {
  const Registry& registry = impl_->registry;
  // A repeated request must arrive at the location that its first attempt was given.
  const TableRow* table = registry.Find(name);
  if (table != nullptr && UsualLocation(table->location) == location) return table->location;
  if (!registry.CheckNameFree(name).ok()) return location;
  // An external table may be meant to share the files of another, but not those of a renamed one.
  const auto is_usable = [&](const std::string& one) {
    const Place place = registry.PlaceOf(one);
    const auto was_renamed = [&](const Claim& claim) {
      const TableRow* const other = registry.Find(claim.id);
      return other != nullptr && !other->altered_seq.is_none() && place == claim.directory;
    };
    return !occupied.contains(one) && std::ranges::none_of(registry.ClaimsOn(place), was_renamed);
  };
  return registry.FreeLocation(
      location, external ? PlaceUse::kExternalTable : PlaceUse::kTransactionalTable, is_usable);
}

absl::Status Catalog::CheckFree(const TableName& name,
                                const std::string& location,
                                bool external) const {
  if (const TableRow* former = FindConvertible(*impl_, name, location))
    return CheckConvertible(*impl_, *former);
  return impl_->registry.CheckFree(name, location, {}, external);
}

absl::StatusOr<TableInfo> Catalog::Register(const RegisterTable& command, Now now, Unit& unit) {
  Impl& s = *impl_;
  const int64_t fingerprint = RegistrationFingerprint(command);
  SKEP_ASSIGN_OR_RETURN(const RequestRow* known,
                        s.requests.Find(command.request, RequestKind::kRegisterTable, fingerprint));
  if (known != nullptr) return s.CreatedBefore(*known, command.name);
  SKEP_RETURN_IF_ERROR(CheckSchema(command.schema));
  SKEP_RETURN_IF_ERROR(CheckPropertiesSize(command.properties));
  SKEP_RETURN_IF_ERROR(CheckLocationForm(command.location));
  if (IsTransactional(command.kind))
    SKEP_RETURN_IF_ERROR(CheckForeignProperties(command.properties));
  SKEP_RETURN_IF_ERROR(CheckForeignId("valid_write_ids", command.highest_write_id.value()));
  SKEP_RETURN_IF_ERROR(CheckForeignId("valid_txns", command.adopted_txn_bound.value()));
  if (!command.aborted_write_ids.LiesWithin(1, command.highest_write_id.value())) {
    return InvalidField("valid_write_ids",
                        fmt::format("its aborted write ids are not all within 1 to {}",
                                    command.highest_write_id.value()));
  }
  s.registry.DropReservation(command.name);
  const TableRow* former = ConvertedBy(s, command);
  SKEP_RETURN_IF_ERROR(former != nullptr
                           ? CheckConvertible(s, *former)
                           : s.registry.CheckFree(command.name, command.location, command.request));
  TableRow row;
  row.name = command.name;
  row.kind = command.kind;
  row.format = command.format;
  row.location = command.location;
  row.schema = command.schema;
  row.properties = command.properties;
  SKEP_RETURN_IF_ERROR(CheckStorable(row));
  // The export of a materialized view has its query there. Versions are of another table.
  if (former == nullptr && !command.origin.of_engine) AbsorbLegacyProperties(row);
  if (row.view) row.view->built_from.clear();
  row.statistics.reset();
  std::vector<std::string> notes = ApplyDefinitionRules(former, row, command.origin);
  row.next_write_id = command.highest_write_id.Next();
  row.adopted_txn_bound = command.adopted_txn_bound;
  row.adopted_aborted_txns = command.adopted_aborted_txns;
  row.files_recorded = command.files.has_value();
  std::vector<std::string> partitions;
  for (const std::string& partition : command.partitions) {
    SKEP_ASSIGN_OR_RETURN(partitions.emplace_back(), CanonicalPartition(row, partition));
    SKEP_RETURN_IF_ERROR(CheckFoundPartition(row, partitions.back()));
  }
  const IdSet& aborted = command.aborted_write_ids;
  const TableId id = former != nullptr
                         ? ConvertTable(s, std::move(row), aborted, partitions, now, unit)
                         : s.AddTable(std::move(row), Impl::Added::kRegistered, aborted, now, unit);
  for (const std::string& partition : partitions) s.registry.AddPartition(id, partition, unit);
  s.attachments.Apply(id, command.attachments, unit);
  if (command.files) {
    for (const auto& [partition, files] : *command.files) {
      const auto name = CanonicalPartition(*s.registry.Find(id), partition);
      s.files.Put(id, name.value_or(partition), files, unit);
    }
  }
  s.txns.Skip(command.adopted_txn_bound, unit);
  s.changes.Record(id, "", unit.seq());
  for (const std::string& partition : partitions) s.changes.Record(id, partition, unit.seq());
  s.Remember(command.request, RequestKind::kRegisterTable, fingerprint, id.value(), 1, now, unit);
  TableInfo info = s.InfoOf(*s.registry.Find(id));
  info.notes = std::move(notes);
  return info;
}

bool State::Impl::HoldsTable(TxnId txn, LockId lock, const TableName& table, LockKind kind) const {
  const LockOwner holder = lock_table.OwnerOf(lock).value_or(LockOwner::OfTxn(txn));
  return lock_table.Holds(holder, {{table.database, table.table, ""}, kind});
}

absl::Status Catalog::Drop(TxnId txn, const TableName& name, Now now, Unit& unit, LockId lock) {
  Impl& s = *impl_;
  SKEP_ASSIGN_OR_RETURN(OpenTxn * open, s.Use(txn, now, unit));
  SKEP_ASSIGN_OR_RETURN(const TableRow* table, s.ResolveFor(open->row, name));
  if (open->row.type == TxnType::kReadOnly) {
    return TxnMayNot(txn, "drop " + name.ToString(), "it was opened READ_ONLY; open a DEFAULT one");
  }
  // Readers of a table that is softly deleted go on (ISO-6): they hold its lists, and its files
  // stay.
  const LockKind kind =
      open->row.type == TxnType::kSoftDelete ? LockKind::kExclWrite : LockKind::kExclusive;
  if (!s.HoldsTable(txn, lock, name, kind)) {
    return TxnMayNot(txn,
                     "drop " + name.ToString(),
                     fmt::format("it does not hold {} on the table; acquire that lock first",
                                 LockKindName(kind)));
  }
  s.AddComponent(*open, {txn, table->id, "", WriteOp::kDrop, false}, unit);
  return absl::OkStatus();
}

void State::Impl::DropTable(TableId id, TxnId by, Now now, Unit& unit) {
  reads.erase(id);
  matching_changes.erase(id);
  const TableName name = registry.Find(id)->name;
  for (CompactionId compaction : queue.OfTable(id)) {
    const TxnId compactor = queue.Find(compaction)->txn;
    if (txns.Find(compactor) != nullptr) {
      EndTxn(compactor,
             {AbortCause::kCompaction, EndedBy::kServer, "its table was dropped"},
             now,
             unit);
    }
    queue.Erase(compaction, unit);
  }
  for (const WriteIdRow& row : write_ids.OpenOf(id)) {
    if (row.txn.is_none()) {  // at a replica's source
      write_ids.Resolve(id, row.write_id, WriteIds::Outcome::kAborted, unit);
      continue;
    }
    OpenTxn& txn = *txns.Find(row.txn);
    txn.row.list_given = true;  // what it did under its snapshot stays done
    // That it has a write id must refuse the commit, also one that declares no write.
    if (row.txn != by) AddComponent(txn, {row.txn, id, "", WriteOp::kUpdate, false}, unit);
    // Whose snapshot never knew the table asks for it no more.
    if (row.txn != by && txn.row.snapshot_seq < unit.seq()) continue;
    txn.write_ids.Erase(id);
    write_ids.Resolve(id, row.write_id, WriteIds::Outcome::kCommitted, unit);
  }
  EndWaiters(
      *registry.Find(id),
      fmt::format(
          "{} was dropped by transaction {}; a table that now has this name is a different one",
          name.ToString(),
          by.value()),
      now,
      unit);
  unit.events().Add(TableDroppedEvent{EventTableOf(id), by});
  changes.DropTable(id);
  LeaveTrashOf(*registry.Find(id), now, unit);
  NoteDrop(*this, *registry.Find(id), unit);
  damaged.erase(damaged.lower_bound({id, ""}), damaged.lower_bound({id.Next(), ""}));
  KeepDatabase(name.database, unit);
  registry.Drop(id, unit);
  KeepForUndrop(id, now, unit);
}

void State::Impl::EndWaiters(const TableRow& table,
                             const std::string& reason,
                             Now now,
                             Unit& unit) {
  for (LockId lock : lock_table.Overlapping({table.name.database, table.name.table, ""})) {
    const LockRows::Request* request = lock_rows.Find(lock);
    if (request == nullptr || request->state() != LockState::kWaiting) continue;
    const auto& components = request->components;
    const bool on_it = std::any_of(
        components.begin(), components.end(), [&](const auto& c) { return c.table == table.id; });
    if (on_it) EndRequest(lock, LockState::kNotAcquired, reason, now, unit);
  }
}

}  // namespace skep::state
