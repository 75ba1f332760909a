#include "server/duties/reconcile.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/duties/table_facts.h"
#include "server/duties/table_survey.h"
#include "storage/acid/obsolete.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/compact/manifest.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/table/sources.h"

namespace skep::duties {
namespace {

// More than a server issues between two backups.
constexpr int64_t kTransactionGap = 1'000'000'000;  // also of locks and write batches
constexpr int64_t kCatalogGap = 1'000'000;          // of tables and compactions
// Above the highest write id on disk; several batches may have been open without files.
constexpr int64_t kWriteIdGap = 10'000;
constexpr size_t kNewestListed = 5;

std::string RangesText(const IdSet& ids) {
  std::vector<std::string> parts;
  for (const auto& [first, last] : ids.intervals()) {
    parts.push_back(first == last ? std::to_string(first) : fmt::format("{}-{}", first, last));
  }
  return JoinText(parts, ",");
}

// A directory of a table.
struct Found {
  std::string partition;
  std::string parent;
  acid::AcidDirName name;

  std::string path() const { return fs::JoinPath(parent, name.name); }
};

class Reconciler {
 public:
  Reconciler(fs::FileSystem& fs, const StoredState& backup, Declarations declared)
      : fs_(fs), backup_(backup), declared_(std::move(declared)), counters_(backup.counters) {
    counters_.seq = CommitSeq(counters_.seq.value() + kTransactionGap);
  }

  absl::StatusOr<Reconciliation> Run() {
    EndWhatWasRunning();
    for (const auto& [id, table] : backup_.tables) {
      if (backup_.dropped_tables.contains(id) || table.kind == TableKind::kExternal) continue;
      SKEP_RETURN_IF_ERROR(Annotate(ReconcileTable(table), table.name.ToString()));
    }
    SKEP_RETURN_IF_ERROR(CheckDeclarations());
    ReportUnknownDirectories();
    for (const TxnId id : abandoned_compactions_)
      Add(Put<AbortedTxnsRow>{{id, id, AbortCause::kCompaction}});
    counters_.next_txn = TxnId(counters_.next_txn.value() + kTransactionGap);
    counters_.next_lock = LockId(counters_.next_lock.value() + kTransactionGap);
    counters_.next_table = TableId(counters_.next_table.value() + kCatalogGap);
    counters_.next_compaction = CompactionId(counters_.next_compaction.value() + kCatalogGap);
    Add(Put<CounterRow>{counters_});
    return std::move(result_);
  }

 private:
  void Add(Effect effect) { result_.effects.push_back(std::move(effect)); }
  void Report(const TableName& table, const std::string& text) {
    result_.report.push_back(table.ToString() + ": " + Printable(text));
  }

  void EndWhatWasRunning() {
    for (const auto& [key, lock] : backup_.locks) Add(EraseLock{lock.lock});
    for (const auto& [key, row] : backup_.write_ids) Add(EraseWriteId{row.table, row.write_id});
    for (const auto& [key, replica] : backup_.replicas)
      Add(EraseReplica{replica.policy, replica.source});
    for (const auto& [view, lock] : backup_.view_locks) Add(EraseViewLock{view});
    for (const auto& [id, txn] : backup_.txns) {
      Add(EraseComponents{id});
      Add(EraseTxn{id});
    }
    Add(ForgetResolved{counters_.seq});
    for (const auto& [id, compaction] : backup_.compactions) {
      if (compaction.state == CompactionState::kWorking) Add(EraseCompaction{id});
    }
    for (auto [id, dropped] : backup_.dropped_tables) {
      if (!std::exchange(dropped.purge, false)) continue;
      Report(dropped.name,
             "was dropped; " + dropped.location +
                 " is not purged, because another table may be there now");
      Add(Put<DroppedTableRow>{dropped});
    }
  }

  // The write ids whose outcome the backup does not know.
  IdSet Undecided(const TableRow& table) const {
    IdSet ids;
    for (const auto& [key, row] : backup_.write_ids) {
      if (row.table == table.id) ids.Add(row.write_id.value());
    }
    ids.AddRange(table.next_write_id.value(), INT64_MAX - 1);
    return ids;
  }

  absl::Status ReconcileTable(TableRow table) {
    const state::SweepTarget target{
        table.id, table.name, table.location, table.schema.partition_columns.size()};
    const absl::StatusOr<TableSurvey> survey = SurveyTable(fs_, target, [] { return false; });
    if (absl::IsNotFound(survey.status())) {
      Report(table.name,
             table.location +
                 " is missing; use `skepctl drop table`, or mount the warehouse and restore again");
      return absl::OkStatus();
    }
    SKEP_RETURN_IF_ERROR(survey.status());
    const IdSet undecided = Undecided(table);
    const std::vector<Found> writes = ExamineDirectories(table, *survey, undecided);
    IdSet& declared = declared_.aborted[table.name];
    IdSet aborted = ReviewAborts(table, *survey, declared);
    declared = declared.Without(aborted);
    int64_t next = table.next_write_id.value();
    for (const Found& write : writes) {
      next = std::max(next, write.name.max_write_id + 1);
      if (!IsIncomplete(table, write)) continue;
      Report(table.name, write.path() + " has an incomplete file, so its write counts as aborted");
      aborted.Add(write.name.max_write_id);
    }
    IdSet in_doubt = undecided;
    in_doubt.RemoveAbove(next - 1);
    const IdSet unused = declared.Without(in_doubt);
    ReportCompactedAborts(table, writes, declared.Without(unused));
    aborted = aborted.With(declared.Without(unused));
    declared = unused;
    for (const auto& [first, last] : aborted.intervals())
      Add(Put<AbortedWriteIdsRow>{{table.id, WriteId(first), WriteId(last)}});
    ReportAdopted(table, writes, in_doubt.Without(aborted));
    ReconcilePartitions(table, *survey, writes);
    table.next_write_id = WriteId(next + kWriteIdGap);
    Add(Put<TableChangeRow>{{table.id, counters_.seq, counters_.seq}});
    Add(Put<TableRow>{std::move(table)});
    return absl::OkStatus();
  }

  // Decides the compactions, and returns the directories with undecided write ids.
  std::vector<Found> ExamineDirectories(const TableRow& table,
                                        const TableSurvey& survey,
                                        const IdSet& undecided) {
    std::vector<Found> writes;
    for (const auto& [partition, directory] : survey) {
      std::map<TxnId, bool> committed;  // by compaction
      for (const acid::AcidDir& listed : directory.listing.dirs) {
        const Found found{partition, DirectoryOf(table, partition), listed.name};
        if (undecided.CountWithin(found.name.min_write_id, found.name.max_write_id) > 0)
          writes.push_back(found);
        const TxnId txn = found.name.visibility;
        if (txn > table.adopted_txn_bound &&
            (txn >= backup_.counters.next_txn || backup_.txns.contains(txn))) {
          committed[txn] |= MustCount(found);
        }
      }
      for (const auto& [txn, counts] : committed) {
        counters_.next_txn = std::max(counters_.next_txn, TxnId(txn.value() + 1));
        if (!counts) abandoned_compactions_.insert(txn);
      }
    }
    return writes;
  }

  // Whether a compaction from before the backup shows that the directory still has the same table.
  bool IsSameTable(const TableRow& table, const acid::Listing& all) const {
    return std::ranges::any_of(all.dirs, [&](const acid::AcidDir& dir) {
      return dir.name.visibility > table.adopted_txn_bound &&
             dir.name.visibility < backup_.counters.next_txn;
    });
  }

  // Removes the backup's aborted write ids, and returns those that stay aborted. They must not hide
  // the rows of a table that was created at this location later.
  IdSet ReviewAborts(const TableRow& table, const TableSurvey& survey, const IdSet& confirmed) {
    IdSet known;
    for (auto it = backup_.aborted_write_ids.lower_bound({table.id, WriteId()});
         it != backup_.aborted_write_ids.end() && it->second.table == table.id;
         ++it) {
      known.AddRange(it->second.first.value(), it->second.last.value());
      Add(EraseAbortedWriteIds{table.id, it->second.first});
    }
    const acid::Listing all = AllDirectories(survey);
    if (all.dirs.empty() || IsSameTable(table, all)) return known;
    // A missing partition may be an unmounted one, with files of any write id.
    const IdSet on_disk =
        MissingPartitions(table, survey).empty() ? acid::WriteIdsOnDisk(all, known) : known;
    IdSet& committed = declared_.committed[table.name];
    IdSet stay = on_disk.Without(committed);
    committed = committed.Without(known);
    if (const IdSet doubt = stay.Without(confirmed); !doubt.empty())
      doubts_.push_back(table.name.ToString() + "=" + RangesText(doubt));
    return stay;
  }

  absl::Status CheckDeclarations() const {
    for (const auto* unused : {&declared_.aborted, &declared_.committed}) {
      for (const auto& [table, ids] : *unused) {
        if (ids.empty()) continue;
        return MakeError(ErrorReason::kInvalidRequest,
                         fmt::format("write ids {} of {} are not in doubt; declare only those that "
                                     "the report lists",
                                     RangesText(ids),
                                     table.ToString()));
      }
    }
    if (doubts_.empty()) return absl::OkStatus();
    return MakeError(
        ErrorReason::kInvalidRequest,
        "some writes that are aborted in the backup may have files. If a table was dropped and "
        "created again since the backup, those are the new table's rows: use --committed for it. "
        "Otherwise confirm with --aborted " +
            JoinText(doubts_, " --aborted "));
  }

  // Directories beside the known tables are probably tables that were created since.
  void ReportUnknownDirectories() {
    std::set<std::string> known;
    std::set<std::string> parents;
    for (const auto& [id, table] : backup_.tables) {
      known.insert(table.location);
      parents.insert(fs::ParentPath(table.location));
    }
    for (const auto& [id, dropped] : backup_.dropped_tables) known.insert(dropped.location);
    for (const std::string& parent : parents) {
      for (const auto& [name, kind] : fs_.List(parent).value_or(std::vector<fs::DirEntry>())) {
        const std::string path = fs::JoinPath(parent, name);
        if (kind == fs::EntryKind::kFile || name.starts_with('.') || known.contains(path) ||
            parents.contains(path))
          continue;
        result_.report.push_back(Printable(path) +
                                 " is not in the backup; if it is a table, register it");
      }
    }
  }

  std::vector<std::string> MissingPartitions(const TableRow& table,
                                             const TableSurvey& survey) const {
    std::vector<std::string> missing;
    for (auto it = backup_.partitions.lower_bound({table.id, ""});
         it != backup_.partitions.end() && it->second.table == table.id;
         ++it) {
      if (!survey.contains(it->second.name) && it->second.dropped_seq == CommitSeq())
        missing.push_back(it->second.name);
    }
    return missing;
  }

  // A base appears whole, and later deletes may refer to the row ids of a rebalance. A minor
  // compaction has two outputs, of which one may be missing: it counts only once cleaning has shown
  // that it committed, and is redundant until then.
  bool MustCount(const Found& output) const {
    if (output.name.kind == acid::DirKind::kBase) return true;
    const auto manifest = compact::ReadManifest(fs_, output.path());
    if (!manifest.ok() || !manifest->has_value()) return true;
    return std::ranges::any_of(**manifest, [&](const auto& input) {
      return !fs_.Stat(fs::JoinPath(output.parent, input.first)).ok();
    });
  }

  // A writer finishes its files before it commits.
  bool IsIncomplete(const TableRow& table, const Found& write) const {
    if (table.kind != TableKind::kFullAcid || !write.name.visibility.is_none() ||
        write.name.min_write_id != write.name.max_write_id)
      return false;
    acid::Selection selection;
    (write.name.kind == acid::DirKind::kBase ? selection.base.emplace()
                                             : selection.deltas.emplace_back())
        .name = write.name;
    return ReasonOf(table::CollectSources(fs_, write.parent, selection).status()) ==
           ErrorReason::kCorruptFile;
  }

  void ReportCompactedAborts(const TableRow& table,
                             const std::vector<Found>& writes,
                             const IdSet& declared) {
    for (const Found& write : writes) {
      if (write.name.kind != acid::DirKind::kBase || write.name.visibility.is_none() ||
          declared.CountWithin(1, write.name.max_write_id) == 0)
        continue;
      Report(table.name, "--aborted cannot remove rows that were compacted into " + write.path());
    }
  }

  void ReportAdopted(const TableRow& table,
                     const std::vector<Found>& writes,
                     const IdSet& adopted) {
    if (writes.empty() || adopted.empty()) return;
    Report(table.name,
           "write ids not decided in the backup: " + RangesText(adopted) +
               "; those that have files count as committed");
    std::vector<std::pair<Timestamp, std::string>> newest;
    for (const Found& write : writes) {
      if (!write.name.visibility.is_none() || !adopted.Contains(write.name.max_write_id)) continue;
      newest.emplace_back(fs::DirectoryTime(fs_, write.path()).value_or(Timestamp()), write.path());
    }
    std::ranges::sort(newest, std::greater());
    newest.resize(std::min(newest.size(), kNewestListed));
    for (const auto& [time, path] : newest)
      Report(table.name, "  " + FormatRfc3339(time) + " " + path);
    for (const auto& [key, value] : table.properties) {
      if (key.starts_with("_meta.ingest."))
        Report(table.name,
               "the position " + key + " is that of the backup; resuming from it repeats rows");
    }
  }

  void ReconcilePartitions(const TableRow& table,
                           const TableSurvey& survey,
                           const std::vector<Found>& writes) {
    if (table.schema.partition_columns.empty()) return;
    std::set<std::string> written;
    for (const Found& write : writes) written.insert(write.partition);
    for (const std::string& name : written) {
      const auto known = backup_.partitions.find({table.id, name});
      if (known == backup_.partitions.end() || known->second.dropped_seq != CommitSeq())
        Add(Put<PartitionRow>{{table.id, name, counters_.seq, {}}});
    }
    for (const std::string& name : MissingPartitions(table, survey)) {
      Report(table.name,
             DirectoryOf(table, name) +
                 " is missing; if the partition was dropped, create the empty directory and drop "
                 "it again");
    }
  }

  fs::FileSystem& fs_;
  const StoredState& backup_;
  Declarations declared_;  // of the tables not yet reconciled
  CounterRow counters_;
  std::vector<std::string> doubts_;  // each "DB.TABLE=5,7-9"
  std::set<TxnId> abandoned_compactions_;
  Reconciliation result_;
};

}  // namespace

absl::StatusOr<Reconciliation> Reconcile(fs::FileSystem& fs,
                                         const StoredState& backup,
                                         Declarations declared) {
  return Reconciler(fs, backup, std::move(declared)).Run();
}

}  // namespace skep::duties
