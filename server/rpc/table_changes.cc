#include "server/rpc/table_changes.h"

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "proto/wire/base_wire.h"
#include "server/duties/warehouse_roots.h"
#include "server/rpc/commands/table_commands.h"
#include "server/rpc/table_location.h"
#include "server/state/locations/locations.h"
#include "server/state/trash/trash.h"
#include "storage/acid/names.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/fs/move_markers.h"
#include "storage/fs/root_markers.h"
#include "storage/model/errors.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/numbered_location.h"
#include "storage/model/properties/internal_keys.h"
#include "storage/model/properties/ownership.h"
#include "storage/table/inspect/unread_files.h"
#include "storage/table/inspect/unregistered_tables.h"
#include "storage/table/partition_walk.h"

#include "proto/skep/v1/table_service.pb.h"

namespace skep::rpc {
namespace {

// What the steps of one change share: each step holds it and hands it to the next.
template <class Command>
struct Change {
  Change(const Dependencies& d, Command c, Ticket t)
      : dependencies(d), command(std::move(c)), ticket(std::move(t)) {}

  const Dependencies& dependencies;
  Command command;
  Ticket ticket;
  std::string default_location;    // empty if the command names one
  std::set<std::string> occupied;  // default locations that hold the files of another table
  bool had_table = false;          // the default location that is being tried
  bool had_namesake = false;       // and so did its first numbered one
  bool made_directory = false;
  duties::RegisterScanRequest scan;
  std::vector<std::string> notes;
  absl::StatusOr<state::TableInfo> info = absl::UnknownError("not decided");
  absl::Status reserved = absl::UnknownError("not decided");
};
using Creation = std::shared_ptr<Change<state::CreateTable>>;
using Registration = std::shared_ptr<Change<state::ReserveTable>>;

void GiveUp(loop::LoopPort& port, const TableName& name) {
  port.Run(
      [name](state::State& state, state::Now, state::Unit&) {
        state.catalog().DropReservation(name);
      },
      [](const absl::Status&) {});
}

template <class Shared>
void GiveUp(const Shared& change, absl::Status status) {
  GiveUp(change->dependencies.port, change->command.name);
  change->ticket.Refuse(std::move(status));
}

// Tells the client to wait if the purger is about to take away the dropped table that is in the way.
absl::Status MarkIfAwaitsPurge(const Dependencies& d,
                               const absl::Status& refusal,
                               const state::State& state,
                               state::Now now) {
  if (!d.facts.cleaner || ReasonOf(refusal) != ErrorReason::kLocationNotAllowed) return refusal;
  const Place place(MetadataOf(refusal)["path"]);
  const auto is_in_the_way = [&](const state::PurgeTarget& target) {
    return target.partition.empty() && place.Overlaps(target.location);
  };
  if (std::ranges::none_of(state.trash().PurgeTargets(now.wall), is_in_the_way)) return refusal;
  return MakeError(ErrorReason::kLocationNotAllowed,
                   MessageOf(refusal) + ", or wait for the cleaner",
                   {{"path", place.spelling()}, {"awaits", "purge"}});
}

// ---- create ----

void AnswerCreation(const Creation& change, const absl::Status& status) {
  if (!status.ok()) return change->ticket.Refuse(status);
  if (!change->info.ok()) return change->ticket.Refuse(change->info.status());
  v1::CreateTableResponse response;
  wire::ToProto(*change->info, response.mutable_table());
  change->ticket.Reply(std::move(response));
}

// Trino creates no table whose directory exists, so a refused creation must not leave one.
void RemoveDirectoryAndGiveUp(const Creation& change) {
  change->dependencies.pool.Post([change] {
    // If that fails, an empty directory stays, in which Skep can still create a table.
    change->dependencies.fs.RemoveEmptyDirectory(change->command.location).IgnoreError();
    GiveUp(change, change->info.status());
  });
}

void Create(const Creation& change) {
  change->dependencies.port.Run(
      [change](state::State& state, state::Now now, state::Unit& unit) {
        const state::CreateTable& command = change->command;
        if (command.has_files()) state.catalog().DropReservation(command.name);
        change->info = state.catalog().Create(command, now, unit);
        if (change->info.ok() || !change->made_directory) return;
        // Keeps other tables out of the directory until it is removed.
        change->reserved =
            state.catalog().Reserve({command.name, command.location, command.request}, now, unit);
      },
      [change](const absl::Status& status) {
        const bool refused = status.ok() && !change->info.ok();
        if (refused && change->made_directory && change->reserved.ok())
          return RemoveDirectoryAndGiveUp(change);
        AnswerCreation(change, status);
      });
}

// What an engine has written for the table before creating it.
bool BelongsToWrite(const fs::DirEntry& entry, WriteId id) {
  if (id.is_none()) return false;
  if (entry.name.starts_with('_') || table::IsPartitionEntry(entry)) return true;
  const auto name = acid::ParseDirName(entry.name).value_or(std::nullopt);
  return name && name->max_write_id == id.value();
}

// A new table begins empty: what an earlier table left there would be read as its rows.
absl::Status CheckEmpty(fs::FileSystem& fs, const state::CreateTable& command) {
  const auto check = [&](const table::WalkedDirectory& dir) -> absl::Status {
    SKEP_RETURN_IF_ERROR(dir.entries.status());
    for (const fs::DirEntry& entry : *dir.entries) {
      if (entry.name.starts_with('.') || BelongsToWrite(entry, command.write_id)) continue;
      return MakeError(ErrorReason::kLocationNotAllowed,
                       fmt::format("{} is not empty: it holds '{}'; use skepctl register table for "
                                   "an existing table, UNDROP TABLE for one that was dropped with "
                                   "its files kept, or choose another location",
                                   dir.path,
                                   Printable(entry.name)),
                       {{"path", dir.path}, {"entry", Printable(entry.name)}});
    }
    return absl::OkStatus();
  };
  return table::WalkPartitions(
      fs, command.location, command.schema.partition_columns.size(), check);
}

absl::Status CreateLocation(fs::FileSystem& fs, const std::string& location) {
  absl::Status status = fs.CreateDirectories(location);
  if (!absl::IsNotFound(status) && ReasonOf(status) != ErrorReason::kAlreadyExists) return status;
  std::string message = MessageOf(status);
  if (!absl::IsNotFound(status) || !fs::IsInCloud(location))  // there, the bucket is missing
    message += "; move the file that is in the way, or choose another location";
  return MakeError(ErrorReason::kLocationNotAllowed, message, {{"path", location}});
}

// Other files may be meant for the new table, so they are no reason to put it elsewhere.
bool IsAnotherTables(fs::FileSystem& fs, const Change<state::CreateTable>& change) {
  const state::CreateTable& command = change.command;
  if (fs::IsCopyOfMove(fs, command.location)) return true;
  if (change.default_location.empty()) return false;
  // The rows of CREATE EXTERNAL TABLE AS are on their way.
  if (!command.external || command.properties.contains(kUnfinishedProperty))
    return change.had_table &&
           ReasonOf(CheckEmpty(fs, command)) == ErrorReason::kLocationNotAllowed;
  if (change.had_table && fs.Stat(fs::JoinPath(command.location, "_skep")).ok())
    return true;  // an Iceberg copy
  // It could not read a transactional table's files, and its drop might remove them.
  return (change.had_table || IsTrue(command.properties, kPurgeProperty)) &&
         table::HasAcidDirectory(fs, command.location, /*first_decides=*/true).value_or(false);
}

void ReserveForCreation(const Creation& change);

void MakeDirectory(const Creation& change) {
  change->dependencies.pool.Post([change] {
    fs::FileSystem& fs = change->dependencies.fs;
    const std::string& location = change->command.location;
    if (!IsInRoots(location, change->dependencies.facts.warehouse_roots)) return Create(change);
    change->made_directory = absl::IsNotFound(fs.Stat(location).status());
    absl::Status made;
    if (!change->made_directory && IsAnotherTables(fs, *change)) {
      if (!change->default_location.empty() && change->command.write_id.is_none()) {
        change->occupied.insert(location);
        return ReserveForCreation(change);
      }
      made = fs::CheckNoPartialMove(fs, location);
    }
    if (made.ok() && !change->command.external && change->default_location.empty())
      made = table::UnregisteredTables(fs).CheckMayHoldDeltas(location);
    if (made.ok()) made = CreateLocation(fs, location);
    if (made.ok() && !change->command.external) made = CheckEmpty(fs, change->command);
    if (made.ok() && change->command.external && change->had_table && change->had_namesake &&
        !CheckEmpty(fs, change->command).ok()) {
      made = MakeError(ErrorReason::kLocationNotAllowed,
                       fmt::format("tables with this name have been in {0} and, later, in {0}.vN, "
                                   "the last with the highest N; say with LOCATION which files it "
                                   "is to read",
                                   location),
                       {{"path", location}});
    }
    if (!made.ok()) return GiveUp(change, made);
    Create(change);
  });
}

void ReserveForCreation(const Creation& change) {
  change->dependencies.port.Run(
      [change](state::State& state, state::Now now, state::Unit& unit) {
        state::CreateTable& command = change->command;
        if (!change->occupied.empty()) state.catalog().DropReservation(command.name);
        if (!change->default_location.empty()) {
          command.location = state.catalog().FreeDefaultLocation(
              command.name, change->default_location, command.external, change->occupied);
          change->had_namesake = state.locations().IsRetired(NumberedLocation(command.location, 1));
          change->had_table = state.locations().IsRetired(command.location);
        }
        change->reserved = state.catalog().Reserve(
            {command.name, command.location, command.request, "", command.external}, now, unit);
        if (change->reserved.ok()) return;
        change->info = MarkIfAwaitsPurge(change->dependencies, change->reserved, state, now);
        if (MetadataOf(change->info.status()).contains("awaits")) return;
        // A name that is taken: this is a repeat whose answer is on record or on its way, or it is
        // refused. Nothing is created.
        change->info = ReasonOf(change->reserved) == ErrorReason::kStoreBusy
                           ? absl::StatusOr<state::TableInfo>(change->reserved)
                           : state.catalog().Create(command, now, unit);
      },
      [change](const absl::Status& status) {
        if (status.ok() && change->reserved.ok()) {
          MakeDirectory(change);
        } else {
          AnswerCreation(change, status);
        }
      });
}

// ---- register ----

// `accepted` is the root that this registration has taken over from another store, or null.
void Register(const Registration& change,
              duties::RegisterScanResult findings,
              const duties::RootIdentity* accepted) {
  change->notes = std::move(findings.notes);
  findings.command.name = change->command.name;
  findings.command.location = change->command.location;
  findings.command.asked = change->command.asked;
  findings.command.request = change->command.request;
  findings.command.attachments = change->command.attachments;
  findings.command.origin = change->command.origin;
  change->dependencies.port.Run(
      [change, accepted, command = std::move(findings.command)](
          state::State& state, state::Now now, state::Unit& unit) {
        if (accepted != nullptr)
          state.locations().SetRoot(accepted->marker(), accepted->problem(), unit);
        change->info = state.catalog().Register(command, now, unit);
        if (!change->info.ok()) state.catalog().DropReservation(command.name);
      },
      [change](const absl::Status& status) {
        if (!status.ok()) return change->ticket.Refuse(status);
        if (!change->info.ok()) return change->ticket.Refuse(change->info.status());
        v1::RegisterTableResponse response;
        wire::ToProto(*change->info, response.mutable_table());
        std::ranges::copy(change->info->notes, std::back_inserter(change->notes));
        for (const std::string& note : change->notes) response.add_notes(wire::WireText(note));
        change->ticket.Reply(std::move(response));
      });
}

// An operator who names the files in another store's root means that root. An engine does not.
void AcceptRootAndRegister(const Registration& change, duties::RegisterScanResult findings) {
  const Dependencies& d = change->dependencies;
  duties::RootIdentity* const root =
      d.roots != nullptr ? d.roots->Find(change->command.location) : nullptr;
  if (root == nullptr || !fs::IsForeignRoot(root->problem()))
    return Register(change, std::move(findings), nullptr);
  if (!change->command.attachments.empty()) return GiveUp(change, root->problem());
  d.pool.Post([change, root, findings = std::move(findings)]() mutable {
    if (const absl::Status accepted = root->Accept(); !accepted.ok())
      return GiveUp(change, accepted);
    findings.notes.push_back(Printable(root->root()) +
                             " was marked by another store. If that store still exists, use it "
                             "instead: only it knows which writes were rolled back");
    Register(change, std::move(findings), root);
  });
}

void Scan(const Registration& change) {
  change->dependencies.directories.ScanForRegister(
      std::move(change->scan), [change](absl::StatusOr<duties::RegisterScanResult> findings) {
        if (!findings.ok()) return GiveUp(change, findings.status());
        AcceptRootAndRegister(change, *std::move(findings));
      });
}

// An engine, which sends attachments, registers only the files that it has just written.
void RecallAbortedWrites(const state::State& state, const Registration& change) {
  if (change->command.attachments.empty())
    change->scan.known_aborted = state.locations().AbortedWriteIdsAt(change->command.location);
}

void ReserveForRegistration(const Registration& change) {
  change->dependencies.port.Run(
      [change](state::State& state, state::Now now, state::Unit& unit) {
        change->reserved = state.catalog().Reserve(change->command, now, unit);
        RecallAbortedWrites(state, change);
      },
      [change](const absl::Status& status) {
        if (!status.ok()) return change->ticket.Refuse(status);
        if (!change->reserved.ok()) return change->ticket.Refuse(change->reserved);
        Scan(change);
      });
}

// ---- inspect ----

void AnswerInspection(const Registration& change, const duties::RegisterScanResult& findings) {
  const state::RegisterTable& found = findings.command;
  TableRow row{.name = change->command.name,
                     .kind = found.kind,
                     .format = found.format,
                     .location = change->command.location,
                     .schema = found.schema,
                     .properties = found.properties,
                     .next_write_id = found.highest_write_id.Next(),
                     .adopted_txn_bound = found.adopted_txn_bound,
                     .adopted_aborted_txns = found.adopted_aborted_txns};
  std::vector<std::string> notes = findings.notes;
  std::ranges::copy(state::ApplyDefinitionRules(nullptr, row, change->command.origin), std::back_inserter(notes));
  v1::InspectTableResponse response;
  wire::ToProto(state::TableInfo{row, std::ssize(found.partitions)}, response.mutable_table());
  for (const std::string& note : notes) response.add_notes(wire::WireText(note));
  change->ticket.Reply(std::move(response));
}

void Inspect(const Registration& change) {
  change->dependencies.port.Run(
      [change](state::State& state, state::Now now, state::Unit&) {
        // A promotion asks about the replica that has the name and the location.
        const auto& definition = change->scan.definition;
        change->reserved =
            definition && definition->properties.contains(kFollowedMetastoreProperty)
                ? absl::OkStatus()
                : state.catalog().CheckFree(change->command.name, change->command.location);
        change->reserved = MarkIfAwaitsPurge(change->dependencies, change->reserved, state, now);
        RecallAbortedWrites(state, change);
      },
      [change](const absl::Status& status) {
        if (!status.ok()) return change->ticket.Refuse(status);
        if (!change->reserved.ok()) return change->ticket.Refuse(change->reserved);
        if (change->scan.place_only) return change->ticket.Reply(v1::InspectTableResponse());
        change->dependencies.directories.ScanForRegister(
            std::move(change->scan),
            [change](const absl::StatusOr<duties::RegisterScanResult>& findings) {
              if (!findings.ok()) return change->ticket.Refuse(findings.status());
              AnswerInspection(change, *findings);
            });
      });
}

void ResolveThen(Registration change,
                 duties::RegisterScanRequest scan,
                 loop::Reach reach,
                 void (*next)(const Registration&)) {
  change->scan = std::move(scan);
  change->dependencies.pool.Post([change, reach = std::move(reach), next] {
    const Dependencies& d = change->dependencies;
    absl::StatusOr<std::string> place =
        ResolveLocation(d.fs, d.facts.warehouse_roots, change->command.location);
    if (!place.ok()) return change->ticket.Refuse(place.status());
    if (const absl::Status reached = reach.CheckFiles(*place, "register"); !reached.ok())
      return change->ticket.Refuse(reached);
    if (const absl::Status whole = fs::CheckNoPartialMove(d.fs, *place); !whole.ok())
      return change->ticket.Refuse(whole);
    change->command.location = *place;
    change->scan.location = *std::move(place);
    next(change);
  });
}

}  // namespace

void CreateTable(const Dependencies& dependencies,
                 state::CreateTable command,
                 std::string database_location,
                 loop::Reach reach,
                 Ticket ticket) {
  auto change = std::make_shared<Change<state::CreateTable>>(
      dependencies, std::move(command), std::move(ticket));
  if (!change->command.has_files()) return Create(change);
  dependencies.pool.Post(
      [change, database_location = std::move(database_location), reach = std::move(reach)] {
        const Dependencies& d = change->dependencies;
        const std::vector<std::string>& roots = d.facts.warehouse_roots;
        state::CreateTable& create = change->command;
        const bool by_default = create.location.empty();
        if (by_default) {
          const bool usable = create.external || IsInRoots(database_location, roots);
          absl::StatusOr<std::string> place =
              DefaultLocation(roots, create.name, usable ? database_location : "");
          if (!place.ok()) return change->ticket.Refuse(place.status());
          create.location = *std::move(place);
        }
        absl::StatusOr<std::string> place =
            create.external ? ResolveExternalLocation(d.fs, roots, create.location)
                            : ResolveLocation(d.fs, roots, create.location);
        if (!place.ok()) return change->ticket.Refuse(place.status());
        create.location = *std::move(place);
        if (by_default) change->default_location = create.location;
        if (!create.external) {
          const absl::Status reached = reach.CheckVacant(create.location, "create a table at");
          if (!reached.ok()) return change->ticket.Refuse(reached);
        }
        ReserveForCreation(change);
      });
}

void RegisterTable(const Dependencies& dependencies,
                   state::ReserveTable reserve,
                   duties::RegisterScanRequest scan,
                   loop::Reach reach,
                   Ticket ticket) {
  ResolveThen(std::make_shared<Change<state::ReserveTable>>(
                  dependencies, std::move(reserve), std::move(ticket)),
              std::move(scan),
              std::move(reach),
              ReserveForRegistration);
}

void InspectTable(const Dependencies& dependencies,
                  state::ReserveTable reserve,
                  duties::RegisterScanRequest scan,
                  loop::Reach reach,
                  Ticket ticket) {
  ResolveThen(std::make_shared<Change<state::ReserveTable>>(
                  dependencies, std::move(reserve), std::move(ticket)),
              std::move(scan),
              std::move(reach),
              Inspect);
}

}  // namespace skep::rpc
