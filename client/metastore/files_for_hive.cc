#include "client/metastore/files_for_hive.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include <fmt/format.h>

#include "client/catalog/awaited.h"
#include "client/metastore/cleaner_hold.h"
#include "client/metastore/follow_plan.h"
#include "client/session/session_impl.h"
#include "client/table/warehouse_check.h"
#include "proto/wire/base_wire.h"
#include "storage/acid/obsolete.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/properties/known_properties.h"
#include "storage/model/remedy.h"
#include "storage/table/partition_walk.h"
#include "storage/table/record/missed_inputs.h"
#include "storage/table/source_errors.h"
#include "storage/table/sources.h"

namespace skep::client {
namespace {

using HiveVerdict = acid::Visibility::Answer;

// For a second after its counter has jumped, Hive 4 lists each skipped id as open to every client.
// So the counter rises in steps, and beyond this gap the names are rewritten where that is
// possible.
constexpr int64_t kTxnStep = 10'000;
constexpr int64_t kLargestTxnGap = 10 * kTxnStep;

absl::Status CheckAgainstRecord(Session& session, const TableName& table) {
  v1::CheckFilesRequest request;
  wire::ToProto(table, request.mutable_table());
  SKEP_ASSIGN_OR_RETURN(const auto checked, session.impl().Call(std::move(request)));
  return checked.problems().empty() ? absl::OkStatus()
                                    : CannotMove(table, checked.problems(0).message());
}

}  // namespace

absl::StatusOr<std::string> FilesForHive::FindCompaction(const TableName& table) {
  v1::ListCompactionsRequest request;
  wire::ToProto(table, request.mutable_table());
  for (const auto state : {v1::COMPACTION_STATE_INITIATED,
                           v1::COMPACTION_STATE_WORKING,
                           v1::COMPACTION_STATE_READY_FOR_CLEANING})
    request.add_states(state);
  SKEP_ASSIGN_OR_RETURN(const auto listed, c_.session.impl().Call(std::move(request)));
  if (listed.compactions().empty()) return "";
  SKEP_ASSIGN_OR_RETURN(const std::string awaited, DescribeCleaning(c_.session, table));
  return awaited + "; see `skepctl explain cleaner " + table.ToString() +
         "` and `skepctl show compactions`";
}

absl::Status FilesForHive::WarnOfWaits(const TableInfo& table) {
  const auto warn = [&](const std::string& awaited) {
    if (!awaited.empty()) c_.warn("the failback would wait for " + awaited);
  };
  SKEP_ASSIGN_OR_RETURN(const std::string locks, DescribeLocks(c_.session, table.name));
  warn(locks);
  if (!IsTransactional(table.kind)) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const std::string writers, DescribeWriters(c_.session, table.name));
  SKEP_ASSIGN_OR_RETURN(const std::string cleaning, FindCompaction(table.name));
  for (const std::string& awaited : {writers, cleaning, std::exchange(awaited_in_hive_, "")})
    warn(awaited);
  if (!std::exchange(would_compact_, false)) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto open, c_.session.impl().List(v1::ListTransactionsRequest()));
  if (!open.transactions().empty())
    warn("whichever of these may read " + table.name.ToString() + ", after its compaction: " +
         JoinText(open.transactions(), ", ", DescribeHolder<v1::Transaction>));
  return absl::OkStatus();
}

absl::StatusOr<std::string> FilesForHive::Compact(const std::string& partition,
                                                  const std::string& why,
                                                  bool renames) {
  const std::string rewrite = "; rewrite it with INSERT OVERWRITE, and wait for the cleaner";
  if (ForbidsCleanup(table_.properties))
    return CannotMove(table_.name, why + "; unset NO_CLEANUP, so that it can be replaced");
  if (renames && !c_.fs.RenamesAtomically(table_.location))
    return CannotMove(table_.name, why + rewrite);
  if (c_.options.dry_run)
    c_.warn(Printable(ObjectName(table_.name, partition)) + " would be compacted, because " + why);
  would_compact_ = true;
  if (only_checks()) return "";
  CompactionId& id = requested_[{table_.id, partition}];
  if (!id.is_none()) {
    SKEP_ASSIGN_OR_RETURN(const CompactionStatus status, c_.session.GetCompaction(id));
    return CannotMove(table_.name,
                      why + ", and compaction " + id.ToString() + " has not replaced it" +
                          (status.error.empty() ? "" : ": " + status.error) + rewrite);
  }
  if (renames)
    SKEP_RETURN_IF_ERROR(
        c_.session.SetTableProperties(table_.name, {{"skep.compaction.naming", "hive3"}}).status());
  SKEP_ASSIGN_OR_RETURN(
      const EnqueuedCompaction enqueued,
      c_.session.EnqueueCompaction({.table = table_.name, .partition = partition}));
  if (enqueued.accepted) id = enqueued.id;
  return "a compaction, because " + why;
}

HiveVerdict FilesForHive::JudgeInHive(TxnId compaction) {
  if (compaction.is_none()) return HiveVerdict::kVisible;
  if (is_hive3_) return HiveVerdict::kAborted;
  const int64_t gap = compaction.value() - hive_txns_.ids->high;
  if (gap > kLargestTxnGap && !ForbidsCleanup(table_.properties) &&
      c_.fs.RenamesAtomically(table_.location))
    return HiveVerdict::kAborted;
  if (gap > 0) awaited_txn_ = std::max(awaited_txn_, compaction);
  return acid::Visibility{hive_txns_}.Judge(compaction);
}

absl::Status FilesForHive::RaiseTxnCounter() {
  if (awaited_txn_.is_none()) return absl::OkStatus();
  const int64_t goal = std::exchange(awaited_txn_, {}).value() + 1;
  SKEP_ASSIGN_OR_RETURN(TxnSnapshot txns, c_.metastore.GetTxns());
  if (const int64_t gap = goal - txns.ids->high; gap > kLargestTxnGap) {
    c_.warn(fmt::format("Hive's transaction counter must rise by {}, which takes about {} seconds",
                        gap,
                        gap / kTxnStep));
  }
  while (!c_.options.dry_run && txns.ids->high + 1 < goal) {
    const int64_t next = std::min(goal, txns.ids->high + kTxnStep);
    const absl::Status seeded = c_.metastore.SeedTxnIds(TxnId(next));
    // Readers see the new id only once it has been used.
    SKEP_ASSIGN_OR_RETURN(const TxnId used, OpenReadOnlyTxn(c_.metastore));
    SKEP_RETURN_IF_ERROR(c_.metastore.Commit(used));
    if (used.value() < next) SKEP_RETURN_IF_ERROR(seeded);
    for (bool is_listed = true; is_listed;) {
      SKEP_RETURN_IF_ERROR(c_.options.poll());
      SKEP_ASSIGN_OR_RETURN(txns, c_.metastore.GetTxns());
      is_listed = seeded.ok() && next < goal && txns.ids->IsOpen(next - 1);
      if (is_listed) c_.session.impl().clock().SleepFor(std::chrono::milliseconds(200));
    }
  }
  return absl::OkStatus();
}

absl::Status FilesForHive::RemoveAborted(const std::string& directory,
                                         const acid::Selection& selection) {
  const Timestamp now = c_.session.impl().clock().Now();
  for (const acid::Judged& dir : selection.judged) {
    if (dir.verdict == acid::Verdict::kAborted && !only_checks())
      SKEP_RETURN_IF_ERROR(TrashAborted(c_.fs, directory, dir.name, now));
  }
  return absl::OkStatus();
}

// While Skep's own writers and compactions are not locked out.
bool FilesForHive::MayBeUnderWay(const acid::AcidDirName& dir) {
  const auto now = ListChosen(c_.session, {{table_.name}});
  return !now.ok() || now->empty() || dir.max_write_id < now->begin()->second.next_write_id.value();
}

absl::StatusOr<std::string> FilesForHive::PreparePartition(const std::string& partition) {
  SKEP_RETURN_IF_ERROR(c_.options.poll());
  const std::string directory = PartitionDirectory(table_.location, partition);
  SKEP_ASSIGN_OR_RETURN(const acid::Listing listing, table::ListDirectory(c_.fs, directory));
  SKEP_ASSIGN_OR_RETURN(const acid::Selection selection,
                        acid::SelectDirectories(listing, write_ids_, visibility_));
  // Hive would not read the rows of a late writer that lie below a base of Skep's.
  SKEP_RETURN_IF_ERROR(table::WithRepair(
      table::CheckNoInputMissed(c_.fs, directory, selection, write_ids_, table_.kind),
      table_.name,
      ""));
  SKEP_RETURN_IF_ERROR(RemoveAborted(directory, selection));
  std::string awaited;
  for (const acid::Judged& judged : selection.judged) {
    const auto dir = acid::ParseDirName(judged.name).value_or(std::nullopt);
    if (!dir || judged.verdict == acid::Verdict::kAborted) continue;
    const std::string path = fs::JoinPath(directory, dir->name);
    if (judged.verdict == acid::Verdict::kInvisible) {
      if (only_checks() && MayBeUnderWay(*dir)) continue;
      return WithRemedy(
          CannotMove(table_.name,
                     Printable(path) + " is not committed here (" + judged.because + ")"),
          RepairCommand(table_.name));
    }
    if (judged.verdict == acid::Verdict::kChosen && acid::IsStreamingDelta(*dir) &&
        write_ids_.ids.aborted.CountWithin(dir->min_write_id, dir->max_write_id) > 0)
      return Compact(partition, Printable(path) + " may have aborted rows", is_hive3_);
    const HiveVerdict verdict = JudgeInHive(dir->visibility);
    if (verdict == HiveVerdict::kAborted)
      return Compact(
          partition, "this Hive would not accept the name of " + Printable(path), /*renames=*/true);
    if (verdict == HiveVerdict::kInvisible)
      awaited = "the end of Hive's transaction " + dir->visibility.ToString() +
                ", whose number is in the name of " + Printable(path) +
                "; see SHOW TRANSACTIONS there";
  }
  return awaited;
}

absl::Status FilesForHive::CheckPartition(const std::string& partition,
                                          bool is_live,
                                          const FileRecord& record) {
  if (is_live) {
    const absl::StatusOr<std::string> awaited = PreparePartition(partition);
    if (awaited_in_hive_.empty()) awaited_in_hive_ = awaited.value_or("");
    return obstacles_->Keep(awaited.status());
  }
  const auto listing = table::ListDirectory(c_.fs, PartitionDirectory(table_.location, partition));
  if (!record.files.empty() || !listing.ok() || listing->dirs.empty()) return absl::OkStatus();
  const std::string problem = Printable(ObjectName(table_.name, partition)) +
                              " has files but is no partition, so Hive does not get it";
  if (!acid::WriteIdsOnDisk(*listing, record.left_out).empty()) {
    return obstacles_->Keep(
        WithRemedy(CannotMove(table_.name, problem + ", although Hive may have committed them"),
                   RepairCommand(table_.name)));
  }
  c_.warn(problem);
  return absl::OkStatus();
}

absl::StatusOr<std::string> FilesForHive::PreparePartitions(TransactionCore& core) {
  SKEP_ASSIGN_OR_RETURN(is_hive3_, IsHive3(c_.metastore));
  SKEP_ASSIGN_OR_RETURN(hive_txns_, c_.metastore.GetTxns());
  SKEP_RETURN_IF_ERROR(CheckWarehouse(c_.session, c_.fs, table_));
  const TableName& name = table_.name;
  std::string awaited;
  // A directory that only an aborted write has made may become a partition in Hive later.
  SKEP_ASSIGN_OR_RETURN(
      auto on_disk,
      table::ListPartitionDirectories(
          c_.fs, table_.location, table_.schema.partition_columns, /*skip_others=*/true));
  SKEP_ASSIGN_OR_RETURN(auto live, c_.session.ListPartitions(name));
  SKEP_ASSIGN_OR_RETURN(const auto records, ReadFileRecords(core, table_.id, on_disk));
  std::ranges::sort(live);
  for (size_t i = 0; i < on_disk.size(); ++i) {
    const bool is_live = !table_.partitioned() || std::ranges::binary_search(live, on_disk[i]);
    if (only_checks()) {
      SKEP_RETURN_IF_ERROR(CheckPartition(on_disk[i], is_live, records[i]));
      continue;
    }
    // Its empty base stays for as long as its trash does, and means nothing to Hive.
    if (!is_live && records[i].files.size() > 1)
      return "the cleaning of the dropped partition " + Printable(ObjectName(name, on_disk[i])) +
             "; see `skepctl doctor`";
    SKEP_ASSIGN_OR_RETURN(const std::string own, PreparePartition(on_disk[i]));
    if (awaited.empty()) awaited = own;
  }
  return awaited;
}

absl::Status FilesForHive::Check(const TableName& name, Obstacles& obstacles) {
  obstacles_ = &obstacles;
  const absl::Status checked = Visit(name).status();
  obstacles_ = nullptr;
  return obstacles.Keep(checked);
}

absl::StatusOr<std::string> FilesForHive::Prepare(const TableName& name) {
  SKEP_ASSIGN_OR_RETURN(const std::string awaited, FindCompaction(name));
  return awaited.empty() ? Visit(name) : awaited;
}

absl::StatusOr<std::string> FilesForHive::Visit(const TableName& name) {
  SKEP_RETURN_IF_ERROR(CheckAgainstRecord(c_.session, name));
  SKEP_ASSIGN_OR_RETURN(const auto txn, c_.session.Begin({.mode = TransactionMode::kReadOnly}));
  TransactionCore& core = *txn->core();
  SKEP_ASSIGN_OR_RETURN(table_, core.GetTable(name));
  SKEP_ASSIGN_OR_RETURN(write_ids_, core.GetValidWriteIds(name));
  if (!write_ids_.ids.open.empty() && !only_checks()) {
    SKEP_ASSIGN_OR_RETURN(const std::string writers, DescribeWriters(c_.session, name));
    return writers.empty() ? "the writers of " + name.ToString() : writers;
  }
  SKEP_ASSIGN_OR_RETURN(const TxnSnapshot txns, core.GetTxnSnapshot());
  visibility_ = {txns, table_.adopted_txn_bound, table_.adopted_aborted_txns};
  SKEP_ASSIGN_OR_RETURN(std::string awaited, PreparePartitions(core));
  SKEP_RETURN_IF_ERROR(txn->Commit());
  return awaited;
}

}  // namespace skep::client
