#include "client/catalog/repair/repair.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "client/catalog/repair/foreign_planner.h"
#include "client/catalog/repair/good_copies.h"
#include "client/catalog/repair/partition_planner.h"
#include "client/catalog/repair/planned_file_system.h"
#include "client/catalog/repair/planned_partition.h"
#include "client/catalog/upgrade_check.h"
#include "client/session/pending_compaction.h"
#include "client/session/session_impl.h"
#include "client/session/table_wire.h"
#include "client/session/transaction_core.h"
#include "client/table/table_partitions.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/file_wire.h"
#include "proto/wire/table_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/fs/root_markers.h"
#include "storage/model/errors.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/properties/stream_positions.h"
#include "storage/model/remedy.h"
#include "storage/model/values/partition_value.h"
#include "storage/table/inspect/foreign_logs.h"
#include "storage/table/inspect/unread_files.h"
#include "storage/table/partition_walk.h"
#include "storage/table/record/file_verifier.h"
#include "storage/trash/set_aside.h"

namespace skep::client {
namespace {

template <class Request>
Request RequestAbout(const TableName& name) {
  Request request;
  wire::ToProto(name, request.mutable_table());
  return request;
}

absl::StatusOr<TableInfo> FetchRepairable(Session& session,
                                          fs::FileSystem& fs,
                                          const TableName& name) {
  SKEP_ASSIGN_OR_RETURN(const auto found, session.impl().Call(RequestForTable(name)));
  SKEP_ASSIGN_OR_RETURN(TableInfo table, TableInfoFromProto(found.table()));
  if (!Ownership(table).may_clean()) {
    return MakeError(ErrorReason::kOperationNotAllowed,
                     name.ToString() +
                         " cannot be repaired: Skep keeps a record of files only for the "
                         "transactional tables that it owns",
                     {{"table", name.ToString()}, {"operation", "repair"}});
  }
  SKEP_RETURN_IF_ERROR(fs::CheckRootMarker(fs, table.root_marker));
  return table;
}

bool IsLate(const TableRow& table, const RepairStep& step) {
  return WriteIdsIn(step.path).Without(LeftOutWriteIds(table)).empty();
}

class TablePlanner {
 public:
  TablePlanner(Session& session,
               fs::FileSystem& fs,
               const RepairOptions& options,
               const TableRow& table)
      : session_(session), fs_(fs), options_(options), plan_{table} {}

  absl::StatusOr<RepairPlan> Run() {
    if (absl::IsNotFound(fs_.Stat(table().location).status())) {
      plan_.steps.push_back(
          {.action = RepairStep::Action::kCreate, .reason = "the table's directory is missing"});
      plan_.is_first_stage = true;
      return plan_;
    }
    const auto is_late = [&](const RepairStep& step) { return IsLate(table(), step); };
    absl::Status status = options_.partition.empty() ? PlanFirstStage() : absl::OkStatus();
    // Late writes in new partitions suspend no table, so one plan shows all that such a write did.
    if (status.ok() && std::ranges::all_of(plan_.steps, is_late)) status = PlanPartitions();
    if (ReasonOf(status) != ErrorReason::kTableAheadOfStore) {
      SKEP_RETURN_IF_ERROR(status);
      return plan_;
    }
    // Without steps, its foreign directories have gone since its last check.
    plan_ = {.table = table(), .is_first_stage = true};
    SKEP_RETURN_IF_ERROR(PlanFirstStage());
    return plan_;
  }

  // After Run: the steps that concern a batch to which a stream may still append.
  const std::vector<RepairStep>& in_open_batches() const { return in_open_batches_; }

 private:
  const TableRow& table() const { return plan_.table; }

  absl::Status PlanFirstStage() {
    SKEP_ASSIGN_OR_RETURN(
        const auto found,
        session_.impl().Call(RequestAbout<v1::ListForeignWritesRequest>(table().name)));
    PlanForeignWrites(fs_, found, options_, plan_);
    plan_.is_first_stage |= !plan_.steps.empty();
    return absl::OkStatus();
  }

  void FindStepsInOpenBatches(const WriteIdSnapshot& write_ids) {
    const auto is_in_open_batch = [&](const RepairStep& step) {
      const std::optional<acid::AcidDirName> dir = DirectoryAbove(step.path);
      return !step.is_foreign && dir && acid::IsStreamingDelta(*dir) &&
             (dir->max_write_id > write_ids.ids.high ||
              !WriteIdsIn(step.path).Intersect(IdSet::Of(write_ids.ids.open)).empty());
    };
    // The open write ids of a replica are those of its source.
    if (Ownership(table()).may_write())
      std::ranges::copy_if(plan_.steps, std::back_inserter(in_open_batches_), is_in_open_batch);
  }

  absl::Status PlanPartitions() {
    SKEP_ASSIGN_OR_RETURN(const auto txn, session_.Begin({.mode = TransactionMode::kReadOnly}));
    SKEP_ASSIGN_OR_RETURN(const WriteIdSnapshot write_ids,
                          txn->core()->GetValidWriteIds(table().name));
    SKEP_ASSIGN_OR_RETURN(TxnSnapshot txns, txn->core()->GetTxnSnapshot());
    const acid::Visibility visibility{
        std::move(txns), table().adopted_txn_bound, table().adopted_aborted_txns};
    // They may belong to that transaction.
    if (options_.strays && !write_ids.ids.open.empty()) {
      return WithRemedy(
          MakeError(ErrorReason::kOperationNotAllowed,
                    "stray files stay while a transaction writes to " + table().name.ToString(),
                    {{"table", table().name.ToString()}, {"operation", "repair"}}),
          "skepctl show transactions");
    }
    SKEP_ASSIGN_OR_RETURN(std::vector<std::string> names,
                          txn->core()->ListPartitions(table().name));
    SKEP_RETURN_IF_ERROR(ChoosePartitions(names));
    for (size_t i = 0; i < names.size(); ++i) {
      if (options_.on_progress) options_.on_progress(i, names.size());
      RepairedPartition partition{table(), write_ids, visibility};
      SKEP_ASSIGN_OR_RETURN(partition.record, FetchRecord(names[i], /*with_cleaned=*/false));
      SKEP_ASSIGN_OR_RETURN(partition.with_cleaned, FetchRecord(names[i], /*with_cleaned=*/true));
      partition.is_dropped = dropped_.contains(names[i]);
      ClearWayTo(names[i]);
      SKEP_RETURN_IF_ERROR(PlanPartition(cleared_, partition, options_, plan_));
    }
    FindStepsInOpenBatches(write_ids);
    return txn->Commit();
  }

  // Sets aside a file in the place of the partition's directory, or of one above it.
  void ClearWayTo(const std::string& partition) {
    if (!cleared_.RenamesAtomically(table().location)) return;
    for (std::string name = partition; !name.empty(); name = fs::ParentPath(name)) {
      const std::string path = fs::JoinPath(table().location, name);
      const absl::StatusOr<fs::FileInfo> info = cleared_.Stat(path);
      if (!info.ok() || info->kind == fs::EntryKind::kDirectory) continue;
      cleared_.Remove(path);
      if (std::ranges::count(plan_.steps, name, &RepairStep::path) == 0)
        plan_.steps.push_back({.path = name, .reason = "it is a file where a directory belongs"});
    }
  }

  absl::Status ChoosePartitions(std::vector<std::string>& names) {
    const std::vector<Column>& keys = table().schema.partition_columns;
    if (keys.empty()) names = {""};
    const bool is_named = std::ranges::count(names, options_.partition) > 0;
    if (!is_named) SKEP_RETURN_IF_ERROR(LookBeside(names));
    for (const RepairStep& step : plan_.steps) {
      if (step.is_foreign) std::erase(names, step.partition);
    }
    if (options_.partition.empty()) return absl::OkStatus();
    const std::string wanted = "/" + NormalizePartitionName(options_.partition, keys);
    std::erase_if(names, [&](const std::string& name) {
      return !HasPathPrefix("/" + NormalizePartitionName(name, keys), wanted);
    });
    if (!names.empty()) return absl::OkStatus();
    return WithRemedy(
        MakeError(ErrorReason::kNoSuchPartition,
                  table().name.ToString() + " has no partition " + Printable(options_.partition),
                  {{"table", table().name.ToString()}, {"partition", options_.partition}}),
        RepairCommand(table().name));
  }

  // Adds the dropped partitions that are still there, and sets aside what lies between partitions.
  absl::Status LookBeside(std::vector<std::string>& names) {
    const std::set<std::string> known(names.begin(), names.end());
    const auto visit = [&](const table::WalkedDirectory& dir) {
      const auto is_marker = [&](const fs::DirEntry& entry) {
        return table::IsDropMarker(fs_, dir.path, entry);
      };
      if (dir.entries.ok() && !known.contains(dir.partition) &&
          std::ranges::any_of(*dir.entries, is_marker))
        dropped_.insert(dir.partition);
      return absl::OkStatus();
    };
    SKEP_RETURN_IF_ERROR(table::WalkPartitions(
        fs_, table().location, table().schema.partition_columns.size(), visit));
    names.insert(names.end(), dropped_.begin(), dropped_.end());
    if (!options_.strays || !options_.partition.empty()) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(const auto outside,
                          table::FindFilesOutsidePartitions(fs_, table().location, names));
    for (const table::UnreadFile& file : outside) {
      const std::string path = table::PathBelow(table().location, file.path);
      // A base or delta there is that of a write which has begun meanwhile, or was aborted.
      if (std::ranges::count(table::kForeignLogs, path) == 0 &&
          !table::HasAcidDirectory(fs_, file.path).value_or(false))
        plan_.steps.push_back({.path = path, .reason = "it " + file.reason});
    }
    return absl::OkStatus();
  }

  absl::StatusOr<FileRecord> FetchRecord(const std::string& partition, bool with_cleaned) {
    v1::GetFilesRequest request;
    request.set_table_id(table().id.value());
    request.add_partitions(partition);
    request.set_with_cleaned(with_cleaned);
    SKEP_ASSIGN_OR_RETURN(const auto reply, session_.impl().Call(std::move(request)));
    return wire::FromProto(reply.records(0));
  }

  Session& session_;
  fs::FileSystem& fs_;
  PlannedFileSystem cleared_{fs_};  // without the files that ClearWayTo sets aside
  const RepairOptions& options_;
  RepairPlan plan_;
  std::set<std::string> dropped_;
  std::vector<RepairStep> in_open_batches_;
};

// A stream would go on committing rows to a file that has been set aside. It ends its batch when
// another writer waits for its lock, and never returns to those files, so the lock need not be
// kept.
absl::StatusOr<RepairPlan> PlanBesideStreams(Session& session,
                                             fs::FileSystem& fs,
                                             const RepairOptions& options,
                                             const TableRow& table) {
  constexpr int kMostPlans = 3;
  for (int plans = 1;; ++plans) {
    TablePlanner planner(session, fs, options, table);
    SKEP_ASSIGN_OR_RETURN(RepairPlan plan, planner.Run());
    const std::vector<RepairStep>& steps = planner.in_open_batches();
    if (steps.empty() || !options.stream_wait) return plan;
    BeginOptions begin{.lock_options = *options.stream_wait};
    for (const RepairStep& step : steps)
      begin.locks.push_back(
          {table.name.database, table.name.table, step.partition, LockMode::kExclWrite});
    const auto txn = session.Begin(begin);
    // Hive's streaming client keeps its batch open without a lock.
    if (absl::IsDeadlineExceeded(txn.status()) || plans == kMostPlans) {
      const std::string dir = PartitionDirectory(table.location, steps.front().partition);
      return OpenBatchError(table.name, fs::JoinPath(dir, steps.front().path));
    }
    SKEP_RETURN_IF_ERROR(txn.status());
    SKEP_RETURN_IF_ERROR((*txn)->Commit());
  }
}

// A stream would repeat the rows of an adopted write, even if that was its first and the table has
// no position yet. It would skip lost rows. No stream with a position has made Hive's late writes.
std::optional<int64_t> FirstWriteAtOddsWithStreams(const RepairPlan& plan) {
  const TableRow& table = plan.table;
  const bool has_positions = std::ranges::any_of(table.properties, [](const auto& one) {
    return one.first.starts_with(kStreamPositionPrefix);
  });
  IdSet ids;
  for (const RepairStep& step : plan.steps) {
    const acid::AcidDirName dir = DirectoryAbove(step.path).value_or(acid::AcidDirName());
    const bool only_compacts =
        !dir.visibility.is_none() && dir.max_write_id < table.next_write_id.value();
    if ((step.action == RepairStep::Action::kAdopt && !only_compacts) ||
        (step.action == RepairStep::Action::kLose && !step.is_foreign && has_positions))
      ids = ids.With(step.write_ids);
  }
  ids = ids.Without({0}).Without(LeftOutWriteIds(table));
  return ids.empty() ? std::nullopt : std::optional(ids.intervals().front().first);
}

// The file appears whole or not at all.
absl::Status PutFileBack(fs::FileSystem& fs, const std::string& dir, const RepairStep& step) {
  const std::string target = fs::JoinPath(dir, step.path);
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(fs::ParentPath(target)));
  if (fs.WritesAtomically(dir))
    return fs::CopyAndVerify(fs, step.source, target, step.contents).status();
  const std::string copy = fs::JoinPath(fs::JoinPath(dir, acid::kTrashDir), "incoming");
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(fs::ParentPath(copy)));
  SKEP_RETURN_IF_ERROR(fs.RemoveFile(copy));
  SKEP_RETURN_IF_ERROR(fs::CopyAndVerify(fs, step.source, copy, step.contents).status());
  SKEP_RETURN_IF_ERROR(fs.RenameNoReplace(copy, target));
  return fs.SyncDirectory(fs::ParentPath(target));
}

absl::Status CreateWithoutRows(fs::FileSystem& fs, const std::string& dir, const RepairStep& step) {
  if (step.path.empty()) return fs.CreateDirectories(dir);
  const std::string path = fs::JoinPath(dir, step.path);
  if (!step.bytes.empty()) return fs::WriteSmallFile(fs, path, step.bytes);
  SKEP_RETURN_IF_ERROR(fs.CreateDirectories(path));
  const std::string empty = fs::JoinPath(path, acid::kEmptyBaseFile);
  return fs.Stat(empty).ok() ? absl::OkStatus() : fs::WriteSmallFile(fs, empty, "");
}

absl::Status TellServer(Session& session, const RepairPlan& plan) {
  const TableName& name = plan.table.name;
  for (const auto& [partition, differences] : plan.partitions) {
    if (!differences.empty()) {
      auto request = RequestAbout<v1::AcceptFilesRequest>(name);
      request.set_partition(partition);
      request.mutable_planned()->Add(differences.begin(), differences.end());
      SKEP_RETURN_IF_ERROR(session.impl().Call(std::move(request)).status());
    }
    auto request = RequestAbout<v1::CheckFilesRequest>(name);
    request.add_partitions(partition);
    request.set_as_reader(true);
    SKEP_ASSIGN_OR_RETURN(const auto left, session.impl().Call(std::move(request)));
    if (left.problems().empty()) continue;
    return MakeError(
        ErrorReason::kMalformedDirectory,
        "the table has changed during the repair: " + left.problems(0).message(),
        {{"path", left.problems(0).path()}, {kRemedyKey, RepairCommand(name, partition)}});
  }
  if (!plan.is_first_stage) return absl::OkStatus();
  auto request = RequestAbout<v1::AdoptForeignWritesRequest>(name);
  for (const RepairStep& step : plan.steps) {
    if (step.action != RepairStep::Action::kAdopt || !step.is_foreign) continue;
    v1::ForeignWrite& write = *request.add_writes();
    write.set_partition(step.partition);
    write.set_name(step.path);
  }
  wire::AddRanges(plan.aborted.intervals(), request.mutable_aborted());
  return session.impl().Call(std::move(request)).status();
}

absl::Status MarkAndTellServer(Session& session,
                               fs::FileSystem& fs,
                               const TableRow& table,
                               const RepairPlan& plan) {
  std::set<std::string> added_to;
  for (const RepairStep& step : plan.steps) {
    if (step.action == RepairStep::Action::kAdopt || step.action == RepairStep::Action::kPutBack)
      added_to.insert(step.partition);
  }
  SKEP_RETURN_IF_ERROR(MarkIfFirstLayout(session, fs, table, added_to));
  return TellServer(session, plan);
}

// The server does this itself when it adopts the writes of a first stage.
absl::Status HoldStreams(Session& session, const TableInfo& table, const RepairPlan& plan) {
  if (!plan.holds_streams_from || plan.is_first_stage) return absl::OkStatus();
  const Properties hold = {
      {kRestoredWritesProperty, HoldFrom(table.properties, *plan.holds_streams_from)}};
  return session.SetTableProperties(table.name, hold).status();
}

}  // namespace

absl::StatusOr<RepairPlan> PlanRepair(Session& session,
                                      fs::FileSystem& fs,
                                      const TableName& name,
                                      const RepairOptions& options) {
  SKEP_ASSIGN_OR_RETURN(const TableInfo table, FetchRepairable(session, fs, name));
  for (const std::string& copy : options.from)
    SKEP_RETURN_IF_ERROR(Annotate(fs.List(copy).status(), "--from"));
  SKEP_ASSIGN_OR_RETURN(RepairPlan plan, PlanBesideStreams(session, fs, options, table));
  const auto is_late = [&](const RepairStep& step) {
    return !step.write_ids.empty() && IsLate(table, step);
  };
  if (!options.partition.empty() && std::ranges::any_of(plan.steps, is_late)) {
    // Or else only a part of the write would be committed.
    RepairOptions whole = options;
    whole.partition.clear();
    SKEP_ASSIGN_OR_RETURN(plan, PlanBesideStreams(session, fs, whole, table));
  }
  for (const std::string& copy : options.from) {
    if (FindTableCopies(fs, table, copy).empty()) plan.useless_from.push_back(copy);
  }
  plan.holds_streams_from = FirstWriteAtOddsWithStreams(plan);
  return plan;
}

absl::StatusOr<std::set<std::string>> CarryOut(Session& session,
                                               fs::FileSystem& fs,
                                               const RepairPlan& plan,
                                               Timestamp now) {
  const std::string& location = plan.table.location;
  SKEP_ASSIGN_OR_RETURN(const TableInfo current, FetchRepairable(session, fs, plan.table.name));
  if (current.id != plan.table.id || current.location != location) {
    return WithRemedy(MakeError(ErrorReason::kWriteConflict,
                                "the table has been replaced or moved since the plan was made"),
                      RepairCommand(plan.table.name));
  }
  // This comes first, because the plan that follows a kill may no longer show the need.
  SKEP_RETURN_IF_ERROR(HoldStreams(session, current, plan));
  std::set<std::string> set_aside;
  for (const RepairStep& step : plan.steps) {
    const std::string dir = PartitionDirectory(location, step.partition);
    if (step.action == RepairStep::Action::kPutBack)
      SKEP_RETURN_IF_ERROR(PutFileBack(fs, dir, step));
    if (step.action == RepairStep::Action::kCreate)
      SKEP_RETURN_IF_ERROR(CreateWithoutRows(fs, dir, step));
    if (step.action != RepairStep::Action::kSetAside) continue;
    const std::string& top = step.is_outside ? location : dir;
    const std::string name = table::PathBelow(top, fs::JoinPath(dir, step.path));
    // An earlier step may have put one of a directory's files there.
    while (fs.Stat(fs::JoinPath(trash::SetAsidePath(top, now), name)).ok())
      now += std::chrono::milliseconds(1);
    SKEP_RETURN_IF_ERROR(trash::SetAside(fs, top, name, now));
    set_aside.insert(trash::SetAsidePath(top, now));
  }
  SKEP_RETURN_IF_ERROR(MarkAndTellServer(session, fs, current, plan));
  return set_aside;
}

absl::StatusOr<bool> CompactForReplicas(Session& session,
                                        const TableName& table,
                                        const std::map<std::string, CompactionKind>& partitions,
                                        std::chrono::milliseconds wait) {
  std::vector<PendingCompaction> compactions;
  for (const auto& [partition, kind] : partitions) {
    SKEP_ASSIGN_OR_RETURN(
        PendingCompaction queued,
        PendingCompaction::Enqueue(
            session, {table, partition, kind}, PendingCompaction::Joins::kUnstarted));
    compactions.push_back(std::move(queued));
  }
  const MonoTime deadline = session.impl().clock().MonoNow() + wait;
  const absl::Status waited = AwaitCompactions(session, compactions, [&](const PendingCompaction&) {
    return session.impl().clock().MonoNow() < deadline ? absl::OkStatus() : absl::CancelledError();
  });
  if (absl::IsCancelled(waited)) return false;
  SKEP_RETURN_IF_ERROR(waited);
  for (const PendingCompaction& one : compactions) {
    if (one.succeeded()) continue;
    return WithRemedy(
        MakeError(ErrorReason::kOperationNotAllowed,
                  "the table is repaired, but the compaction that its replicas need has failed: " +
                      one.last().error_message()),
        "skepctl compact " + ShellWord(table, one.partition()) + " --type major --wait");
  }
  return true;
}

}  // namespace skep::client
