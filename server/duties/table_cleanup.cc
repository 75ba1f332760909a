#include "server/duties/table_cleanup.h"

#include <algorithm>
#include <utility>

#include "server/duties/abandoned_work.h"
#include "server/duties/trash/last_copy.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/compact/clean.h"
#include "storage/fs/location.h"
#include "storage/model/properties/known_properties.h"
#include "storage/table/record/replacement.h"
#include "storage/table/source_errors.h"
#include "storage/table/sources.h"
#include "storage/trash/set_aside.h"

namespace skep::duties {
namespace {

bool HasAbortedOutput(const acid::Listing& listing,
                      const TableRow& table,
                      const TxnSnapshot& txns) {
  return std::ranges::any_of(listing.dirs, [&](const acid::AcidDir& dir) {
    const TxnId txn = dir.name.visibility;
    return txn > table.adopted_txn_bound && txns.ids->IsAborted(txn.value());
  });
}

bool HoldsDeletedRows(const acid::Listing& listing) {
  return std::ranges::any_of(listing.dirs, [&](const acid::AcidDir& dir) {
    if (dir.name.kind != acid::DirKind::kBase) return dir.name.kind == acid::DirKind::kDeleteDelta;
    return std::ranges::any_of(listing.dirs, [&](const acid::AcidDir& other) {
      return &other != &dir && acid::Covers(dir.name, other.name);
    });
  });
}

class TableCleanup {
 public:
  TableCleanup(fs::FileSystem& fs, CleanupRequest request)
      : fs_(fs),
        request_(std::move(request)),
        table_(request_.table.table),
        scope_{request_.table.write_ids, VisibilityOf(table_, request_.table.txns)} {}

  CleanupReport Run() {
    // The tasks of a shared write keep their files here for all partitions.
    if (!ForbidsCleanup(table_.properties) && !request_.survey.contains("") && request_.lists_all)
      RemoveAbandonedWork(fs_, table_.location, request_.table.txns);
    for (const auto& [partition, found] : request_.survey) CleanPartition(partition, found);
    return std::move(report_);
  }

 private:
  void CleanPartition(const std::string& partition, const SurveyedDirectory& found) {
    const std::string dir = PartitionDirectory(table_.location, partition);
    const bool may_remove =
        !ForbidsCleanup(table_.properties) && !request_.facts.damaged.contains(partition);
    const bool has_aborted =
        !acid::SelectAborted(found.listing, scope_.write_ids, scope_.visibility).removals.empty();
    const bool comes_back = has_aborted || found.has_temporary || (found.has_trash && !may_remove);
    Timestamp oldest = comes_back ? Timestamp() : Timestamp::max();
    absl::Status removed;
    if (may_remove) {
      if (has_aborted) removed = RemoveAborted(dir);
      report_.first_error.Update(table::WithRepair(removed, table_.name, partition));
      if (found.has_temporary && !request_.table.resuming.contains(partition))
        RemoveAbandonedWork(fs_, dir, request_.table.txns);
      if (found.has_trash)
        report_.first_error.Update(
            table::WithRepair(ExpireTrash(partition, oldest), table_.name, partition));
    }
    if (oldest != Timestamp::max()) report_.leftovers.emplace(partition, oldest);
    if (!may_remove || !removed.ok())
      report_.aborted_output_left |= HasAbortedOutput(found.listing, table_, request_.table.txns);
  }

  absl::Status RemoveAborted(const std::string& dir) {
    compact::CleanRequest request{.directory = dir, .kind = table_.kind, .aborted = scope_};
    if (request_.trash_retention.count() > 0) request.trash_time = request_.now;
    request.before_removal = [&](const acid::Removal& removal) {
      SKEP_RETURN_IF_ERROR(request_.poll());
      Log(LogLevel::kInfo,
          "clean.delete",
          {{"path", fs::JoinPath(dir, removal.name)}, {"because", removal.because}});
      return absl::OkStatus();
    };
    SKEP_ASSIGN_OR_RETURN(const compact::CleanReport report, compact::Clean(fs_, request));
    return report.failed.empty() ? absl::OkStatus() : report.failed.front().status;
  }

  // Lowers `oldest` to the time of the oldest batch.
  absl::Status ExpireTrash(const std::string& partition, Timestamp& oldest) {
    const state::TrashLimits& limits = request_.facts.trash;
    const Timestamp by_age =
        request_.now - Retention::Of(table_.properties, request_.trash_retention).trash;
    const auto is_erased = [&](const trash::TrashBatch& batch) {
      return batch.time <= limits.erased_until || limits.erased_batches.contains(batch.time);
    };
    const auto is_due = [&](const trash::TrashBatch& batch) {
      oldest = std::min(oldest, batch.time);
      return batch.time <= std::min(by_age, limits.needed_after) || is_erased(batch);
    };
    const std::string dir = PartitionDirectory(table_.location, partition);
    SKEP_RETURN_IF_ERROR(
        CheckNoLastCopy(fs_,
                        table_,
                        {request_.facts.outputs[partition], is_due, is_erased, request_.poll},
                        report_.checks));
    return trash::ExpireUnneededTrash(fs_, dir, scope_.write_ids, scope_.visibility, is_due);
  }

  fs::FileSystem& fs_;
  CleanupRequest request_;
  const TableRow& table_;
  const compact::AbortedScope scope_;
  CleanupReport report_;
};

}  // namespace

CleanupReport CleanUpTable(fs::FileSystem& fs, CleanupRequest request) {
  return TableCleanup(fs, std::move(request)).Run();
}

// Only a compaction that has read original files lets the cleaner remove them, so they are
// compacted before an overwrite can hide them.
std::vector<std::string> PartitionsToErase(const TableRow& table, const TableSurvey& survey) {
  const auto is_base = [](const acid::AcidDir& dir) {
    return dir.name.kind == acid::DirKind::kBase;
  };
  std::vector<std::string> partitions;
  for (const auto& [partition, found] : survey) {
    const bool has_live_originals = found.has_others && HasRowIds(table.kind) &&
                                    std::ranges::none_of(found.listing.dirs, is_base);
    if (has_live_originals || HoldsDeletedRows(found.listing)) partitions.push_back(partition);
  }
  return partitions;
}

void WarnOfUnerasedCopies(fs::FileSystem& fs,
                          const TableFacts& facts,
                          const TableSurvey& survey,
                          const std::vector<std::string>& former_locations) {
  const auto warn = [&](const std::string& path, const std::string& why) {
    Log(LogLevel::kError,
        "erase.incomplete",
        {{"table", facts.table.name.ToString()}, {"path", path}, {"because", why}});
  };
  for (const std::string& location : former_locations) {
    if (!absl::IsNotFound(fs.Stat(location).status()))
      warn(location, "a move has left a copy there; remove it");
  }
  for (const auto& [partition, found] : survey) {
    const std::string dir = PartitionDirectory(facts.table.location, partition);
    if (found.has_trash && fs.Stat(trash::SetAsideRoot(dir)).ok())
      warn(trash::SetAsideRoot(dir), "these files were set aside; delete them");
    if (!found.has_others) continue;
    // What cannot be read here fails the cleaning too, which says so.
    const auto listing = table::ListDirectory(fs, dir);
    if (!listing.ok()) continue;
    const auto replacement = table::ProveReplacement(fs,
                                                     dir,
                                                     *listing,
                                                     facts.write_ids,
                                                     VisibilityOf(facts.table, facts.txns),
                                                     WriteId(facts.write_ids.ids.high));
    if (!replacement.ok()) continue;
    for (const std::string& name : replacement->unread_originals)
      warn(fs::JoinPath(dir, name),
           "no compaction has read it; delete it, or load it into the table");
  }
}

}  // namespace skep::duties
