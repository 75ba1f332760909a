#include "server/duties/restore/reconcile.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/duties/restore/reconcile_buckets.h"
#include "server/duties/restore/reconcile_definitions.h"
#include "server/duties/restore/reconcile_evidence.h"
#include "server/duties/restore/reconcile_outcomes.h"
#include "server/duties/restore/reconcile_record.h"
#include "server/duties/restore/reconcile_strays.h"
#include "server/duties/table_move.h"
#include "server/state/hive/delegation_tokens.h"
#include "server/state/notifications/notification_log.h"
#include "storage/acid/obsolete.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/history/table_history.h"
#include "storage/model/properties/ownership.h"
#include "storage/model/properties/stream_positions.h"
#include "storage/model/remedy.h"
#include "storage/table/record/recorded_files.h"

namespace skep::duties {
namespace {

// More than a server issues between two backups.
constexpr int64_t kTransactionGap = 1'000'000'000;  // also of locks and write batches
constexpr int64_t kCatalogGap = 1'000'000;          // of tables and compactions

TxnId HighestCompaction(const TableEvidence& evidence) {
  return evidence.compactions.empty() ? TxnId() : evidence.compactions.rbegin()->first;
}

class Reconciler {
 public:
  Reconciler(fs::FileSystem& fs,
             const StoredState& known,
             const StoredState& backup,
             const ReconcileOptions& options)
      : fs_(fs), known_(known), backup_(backup), options_(options) {}

  absl::StatusOr<Reconciliation> Run() {
    SKEP_RETURN_IF_ERROR(ExamineTables());
    const std::vector<std::string> strays =
        FindStrayDirectories(fs_, known_, options_.warehouse_roots, complete_);
    if (!complete_) SKEP_RETURN_IF_ERROR(CheckNoLostMoves(strays));
    SKEP_RETURN_IF_ERROR(CheckDeclarations(known_, options_, evidence_));
    ReportWhatIsKnown();
    AdvanceCounters();
    EndWhatWasRunning();
    RestartNotifications();
    CancelDelegationTokens();
    for (const auto& [id, evidence] : evidence_)
      SKEP_RETURN_IF_ERROR(ReconcileTable(known_.tables.at(id), evidence));
    if (!questions_.empty()) {
      return MakeError(
          ErrorReason::kInvalidRequest,
          "nothing shows whether these writes committed:\n" + questions_ +
              "Nothing was changed. Run the command again with an answer for each. DB.TABLE or "
              "`all` answers for many at once, but --committed must name the ids that have a "
              "warning");
    }
    if (!complete_) ExamineExternalTables();
    if (!complete_ && has_replicas_)
      result_.report.emplace_back(
          "Replicas go back, and may lack files until `skepctl replicate` has run again.");
    ReconcileUnknownDirectories(strays);
    AbortTransactions();
    Add(Put<CounterRow>{counters_});
    return std::move(result_);
  }

 private:
  void Add(Effect effect) { result_.effects.push_back(std::move(effect)); }
  void Report(const TableName& table, const std::string& text) {
    result_.report.push_back(table.ToString() + ": " + Printable(text));
  }

  bool newer_than_backup() const { return known_.counters.seq > backup_.counters.seq; }

  absl::Status ExamineTables() {
    for (auto [id, table] : known_.tables) {
      if (known_.dropped_tables.contains(id) || !IsTransactional(table.kind)) continue;
      // Its later directories may be half a copy, and only its source knows.
      if (Ownership(table).is_replica()) {
        has_replicas_ = true;
        continue;
      }
      // The next start finishes the move.
      if (!table.moving_to.empty() && WasMoved(fs_, table.location, table.moving_to) == true)
        table.location = table.moving_to;
      auto evidence = GatherEvidence(fs_, known_, table, DeclaredAnew(table));
      SKEP_RETURN_IF_ERROR(Annotate(evidence.status(), table.name.ToString()));
      // In an old copy of the store, a committed write may be open.
      if (complete_ && (evidence->highest_write_id >= table.next_write_id.value() ||
                        HighestCompaction(*evidence) >= known_.counters.next_txn)) {
        complete_ = false;
        Report(table.name, "is ahead of the previous store, so that is an old copy");
      }
      evidence_[id] = *std::move(evidence);
    }
    return absl::OkStatus();
  }

  absl::Status CheckNoLostMoves(const std::vector<std::string>& strays) const {
    SKEP_ASSIGN_OR_RETURN(const auto moves,
                          FindLostMoves(fs_, known_, options_.warehouse_roots, strays));
    std::string lines;
    for (const auto& [id, path] : moves) {
      const TableRow& table = known_.tables.at(id);
      if (options_.located.contains(table.name)) continue;
      lines += fmt::format("  --moved {}={} (it was at {})\n",
                           table.name.ToString(),
                           Printable(path),
                           Printable(table.location));
    }
    if (lines.empty()) return absl::OkStatus();
    return MakeError(ErrorReason::kInvalidRequest,
                     "these tables seem to have been moved, and would lose their later rows:\n" +
                         lines +
                         "Nothing was changed. Run the command again with these options. For a "
                         "table that was not moved, give --moved its old directory");
  }

  // What is known may be a wrong answer to an earlier restore.
  Reopened DeclaredAnew(const TableRow& table) const {
    Reopened reopened;
    for (const Declaration* declaration : {&options_.aborted, &options_.committed}) {
      reopened.write_ids = reopened.write_ids.With(DeclaredIds(*declaration, table.name));
      for (const auto& [name, txn] : declaration->rebalances) {
        if (name == table.name && HasEnded(known_, txn) && !HasEnded(backup_, txn))
          reopened.rebalances.insert(txn);
      }
    }
    reopened.write_ids = reopened.write_ids.Intersect(UndecidedWriteIdsOf(backup_, table.id))
                             .Without(UndecidedWriteIdsOf(known_, table.id));
    return reopened;
  }

  void ReportWhatIsKnown() {
    const int64_t seq = known_.counters.seq.value();
    const bool has_time = options_.known_until != Timestamp();
    result_.report.push_back(
        complete_
            ? fmt::format(
                  "Nothing goes back: all changes were recovered, up to commit sequence {}.", seq)
            : fmt::format("All changes were recovered up to {}. Any later change that "
                          "left no trace in the files, such as a rename, goes back. So does "
                          "a move, unless --moved names it.",
                          has_time ? fmt::format("{} (commit sequence {})",
                                                 FormatRfc3339(options_.known_until),
                                                 seq)
                                   : fmt::format("commit sequence {}", seq)));
    const auto answers_many = [](const Declaration& d) { return d.all || !d.tables.empty(); };
    if (newer_than_backup() && (answers_many(options_.aborted) || answers_many(options_.committed)))
      result_.report.push_back("Known outcomes stand; to override one, name its write id.");
  }

  void AdvanceCounters() {
    for (const auto& [id, evidence] : evidence_)
      counters_.next_txn = std::max(counters_.next_txn, HighestCompaction(evidence).Next());
    const auto advance = []<class Id>(Id& counter, int64_t gap) {
      counter = Id(counter.value() + gap);
    };
    const auto advance_safely = [this]<class Id>(Id& counter) {
      const int64_t next = counter.value();
      const int64_t safe =
          AboveAllIssued<std::chrono::microseconds>(next, kTransactionGap, options_.now);
      counter = Id(complete_ ? std::min(next + kTransactionGap, safe) : safe);
    };
    advance_safely(counters_.next_txn);
    advance_safely(counters_.next_lock);
    advance(counters_.seq, kTransactionGap);
    advance(counters_.next_table, kCatalogGap);
    advance(counters_.next_compaction, kCatalogGap);
  }

  // No event tells what a restore changes, and a reader may hold an id that the backup lacks.
  void RestartNotifications() {
    state::NotificationLog log({});
    log.Load(known_);
    log.Restart(
        AboveAllIssued<std::chrono::microseconds>(log.last_id() + 2, kTransactionGap, options_.now),
        result_.effects);
    if (known_.notifications.empty()) return;
    result_.report.emplace_back(
        "The notification log starts anew, so its readers must read the catalog again.");
  }

  // Any of them may have been cancelled since.
  void CancelDelegationTokens() {
    const size_t before = result_.effects.size();
    for (const auto& [key, value] : known_.attachments) {
      const auto& [table, scope, id] = key;
      if (!complete_ && scope == state::kTokenScope) Add(EraseAttachment{table, scope, id});
    }
    if (result_.effects.size() > before)
      result_.report.emplace_back("All delegation tokens are cancelled.");
  }

  void EndWhatWasRunning() {
    for (const auto& [key, lock] : known_.locks) Add(EraseLock{lock.lock});
    for (const auto& [key, row] : known_.write_ids) {
      if (!row.txn.is_none()) Add(EraseWriteId{row.table, row.write_id});
    }
    for (const auto& [key, replica] : known_.replicas)
      Add(EraseReplicatedTxn{replica.policy, replica.source});
    for (const auto& [view, lock] : known_.view_locks) Add(EraseViewLock{view});
    for (const auto& [id, txn] : known_.txns) {
      Add(EraseComponents{id});
      Add(EraseTxn{id});
    }
    Add(ForgetResolved{counters_.seq});
    for (const auto& [id, compaction] : known_.compactions) {
      if (compaction.state == CompactionState::kWorking) Add(EraseCompaction{id});
    }
    for (auto [id, dropped] : known_.dropped_tables) {
      if (!std::exchange(dropped.purge, false)) continue;
      Report(dropped.name,
             "was dropped; " + dropped.location +
                 " is not purged, because another table may be there now");
      Add(Put<DroppedTableRow>{dropped});
    }
  }

  // A client or worker that is still alive must not be told a wrong outcome of its transaction.
  void AbortTransactions() {
    IdSet compactions = abandoned_compactions_;
    IdSet others;
    for (const auto& [id, txn] : known_.txns) {
      const bool compacts =
          txn.type == TxnType::kCompaction || txn.type == TxnType::kRebalanceCompaction;
      (compacts ? compactions : others).Add(id.value());
    }
    if (!complete_)
      others.AddRange(known_.counters.next_txn.value(), counters_.next_txn.value() - 1);
    const IdSet decided = kept_compactions_.With(abandoned_compactions_);
    for (const auto& [first, row] : known_.aborted_txns) {
      if (decided.CountWithin(first.value(), row.last.value()) == 0) continue;
      IdSet ids;
      ids.AddRange(first.value(), row.last.value());
      Add(EraseAbortedTxns{first});
      Abort(ids.Without(decided), row.cause);
    }
    Abort(compactions.Without(kept_compactions_), AbortCause::kCompaction);
    Abort(others.Without(decided), complete_ ? AbortCause::kRestore : AbortCause::kNone);
    for (const auto& [id, compaction] : known_.compactions) {
      if (abandoned_compactions_.Contains(compaction.txn.value())) Add(EraseCompaction{id});
    }
  }

  void Abort(const IdSet& txns, AbortCause cause) {
    for (const auto& [first, last] : txns.intervals())
      Add(Put<AbortedTxnsRow>{{TxnId(first), TxnId(last), cause}});
  }

  absl::Status ReconcileTable(TableRow table, const TableEvidence& evidence) {
    SKEP_ASSIGN_OR_RETURN(
        const Outcomes outcomes,
        DecideOutcomes(fs_, options_, {known_, table, evidence, complete_, newer_than_backup()}));
    const IdSet& aborted = outcomes.aborted;
    questions_ += outcomes.questions;
    for (const std::string& line : outcomes.report) Report(table.name, line);
    for (auto it = known_.aborted_write_ids.lower_bound({table.id, WriteId()});
         it != known_.aborted_write_ids.end() && it->second.table == table.id;
         ++it) {
      Add(EraseAbortedWriteIds{table.id, it->second.first});
    }
    for (const auto& [first, last] : aborted.intervals())
      Add(Put<AbortedWriteIdsRow>{{table.id, WriteId(first), WriteId(last)}});
    for (const auto& [txn, committed] : outcomes.compactions)
      (committed ? kept_compactions_ : abandoned_compactions_).Add(txn.value());
    ReconcilePartitions(table, evidence, aborted);
    const bool has_declarations = options_.committed.ids.contains(table.name) ||
                                  options_.aborted.ids.contains(table.name) ||
                                  !evidence.unclear_rebalances.empty();
    std::set<StaleFile> stale;
    if (!complete_ || has_declarations) {
      stale = ReconcileFiles(table, evidence, outcomes);
      HoldStreams(table, evidence, aborted);
    }
    if (!complete_) {
      // Where files are lost, the others may be the last copy of their rows, or another table's.
      const bool is_whole = !ReportLostDirectories(table, evidence, aborted, stale) &&
                            evidence.missing_partitions.empty();
      for (const StaleFile& file : stale) {
        if (is_whole) result_.stale.push_back(file);
        Report(table.name,
               fs::JoinPath(file.dir, file.name) + " is not in the record of files" +
                   (is_whole ? ", so it is set aside in .skep-trash/set-aside"
                             : "; run `" + RepairCommand(table.name) + "`"));
      }
      ReconcileSchema(table, evidence, aborted);
    }
    ReconcileHistory(table, evidence, aborted);
    if (table.uncommitted()) EndCreation(table, aborted);
    // Otherwise the ids that are skipped would make an empty table look like an unmounted one.
    const bool is_unwritten = table.next_write_id == table.first_write_id;
    table.next_write_id = WriteId(outcomes.next_write_id);
    if (is_unwritten && !std::exchange(table.files_recorded, true))
      Add(Put<UnrecordedRow>{{table.id, "", WriteId(0), WriteId(outcomes.next_write_id - 1)}});
    Add(Put<TableChangeRow>{{table.id, counters_.seq, counters_.seq}});
    Add(Put<TableRow>{std::move(table)});
    return absl::OkStatus();
  }

  // The order of the later commits is lost, so they make one version.
  void ReconcileHistory(const TableRow& table,
                        const TableEvidence& evidence,
                        const IdSet& aborted) {
    const TableRow& before = known_.tables.at(table.id);
    if (table.schema.columns != before.schema.columns)
      history_.AddFormerColumns(before, counters_.seq, options_.now, result_.effects);
    const IdSet later = evidence.undecided.Intersect(evidence.covered).Without(aborted);
    const bool overridden =
        !evidence.reopened.write_ids.empty() || !evidence.reopened.rebalances.empty();
    if (!later.empty() || overridden) {
      history_.AddVersion(table.id,
                          {.time = options_.now,
                           .seq = counters_.seq,
                           .write_ids = later,
                           .high = table.next_write_id.value() - 1,
                           .op = VersionOp::kRestore},
                          result_.effects);
    }
    // Files that were never recorded may have been cleaned since.
    const auto unrecorded = known_.unrecorded.lower_bound({table.id, ""});
    const bool has_gaps = !before.files_recorded || (unrecorded != known_.unrecorded.end() &&
                                                     unrecorded->second.table == table.id);
    if (overridden || (has_gaps && !complete_))
      history_.Restart(table.id, options_.now, result_.effects);
  }

  void EndCreation(TableRow& table, const IdSet& aborted) {
    table.created_seq = counters_.seq;
    if (!complete_ || !aborted.Contains(table.first_write_id.value())) return;
    Report(table.name, "was being created and is dropped; " + table.location + " is not purged");
    Add(Put<DroppedTableRow>{DroppedTableRow{table.id, table.name, table.location, counters_.seq}});
  }

  // Keeps the record, so that lost files are still noticed. The sweeper adds the directories that
  // were written since. Returns what is neither.
  std::set<StaleFile> ReconcileFiles(const TableRow& table,
                                     const TableEvidence& evidence,
                                     const Outcomes& outcomes) {
    const IdSet overridden = evidence.reopened.write_ids.Intersect(outcomes.aborted);
    ForEachRecordedFile(known_, table.id, [&](const auto& partition, const auto& path) {
      const auto dir = acid::ParseDirName(table::DirectoryOfFile(path)).value_or(std::nullopt);
      if (dir && (overridden.CountWithin(dir->min_write_id, dir->max_write_id) > 0 ||
                  abandoned_compactions_.Contains(dir->visibility.value()))) {
        Add(EraseFile{table.id, partition, path});
      }
    });
    if (!table.files_recorded) return {};
    IdSet later =
        evidence.undecided.With(AbortedWriteIdsOf(known_, table.id).Without(outcomes.aborted));
    later.RemoveAbove(outcomes.next_write_id - 1);
    const RecordGaps gaps = FindRecordGaps(fs_, known_, table, evidence, later, outcomes.aborted);
    for (const auto& [partition, ids] : gaps.unrecorded) {
      if (ids.empty()) continue;
      const WriteId first(ids.intervals().front().first), last(ids.intervals().back().last);
      Add(Put<UnrecordedRow>{{table.id, partition, first, last}});
    }
    return {gaps.stale.begin(), gaps.stale.end()};
  }

  // Returns whether there are any.
  bool ReportLostDirectories(const TableRow& table,
                             const TableEvidence& evidence,
                             const IdSet& aborted,
                             const std::set<StaleFile>& stale) {
    std::set<std::string> lost;
    std::set<std::pair<std::string, std::string>> searched;  // partition, directory
    ForEachRecordedFile(known_, table.id, [&](const auto& partition, const auto& path) {
      const auto name = table::DirectoryOfFile(path);
      if (!searched.emplace(partition, name).second) return;
      const auto found = evidence.survey.find(partition);
      const auto dir = acid::ParseDirName(name).value_or(std::nullopt);
      if (found == evidence.survey.end() || !dir || !HasCommittedWrite(*dir, aborted)) return;
      const std::string parent = PartitionDirectory(table.location, partition);
      const auto holds_its_rows = [&](const acid::AcidDir& listed) {
        return acid::Covers(listed.name, *dir) && !stale.contains({parent, listed.name.name});
      };
      if (std::ranges::none_of(found->second.listing.dirs, holds_its_rows))
        lost.insert(fs::JoinPath(parent, dir->name));
    });
    if (lost.empty()) return false;
    Report(table.name,
           *lost.begin() +
               (lost.size() > 1 ? fmt::format(" and {} more are", lost.size() - 1) : " is") +
               " missing, so reads are refused; if the table was dropped and created again, drop "
               "it with `skepctl drop table`, which keeps the files, and register it");
    return true;
  }

  void ReconcileSchema(TableRow& table, const TableEvidence& evidence, const IdSet& aborted) {
    const TableSchema before = table.schema;
    for (const std::string& line : AdoptLaterColumns(fs_, evidence, aborted, table))
      Report(table.name, line);
    if (const auto line = GiveUpContradictedBuckets(fs_, evidence, aborted, table))
      Report(table.name, *line);
    if (table.schema == before) return;
    table.altered_seq = counters_.seq;
    table.statistics.reset();
  }

  // No file has the position that was committed with it. That includes a stream's first, so a table
  // without positions is held too.
  void HoldStreams(TableRow& table, const TableEvidence& evidence, const IdSet& aborted) {
    const IdSet later = evidence.undecided.Intersect(evidence.covered).Without(aborted);
    const IdSet decided = later.With(evidence.reopened.write_ids);
    if (decided.empty()) return;
    const std::string first = HoldFrom(table.properties, decided.intervals().front().first);
    table.properties[kRestoredWritesProperty] = first;
    Report(table.name,
           fmt::format("the positions of streams may be wrong from write id {} on; none resumes "
                       "until you unset the table property {}",
                       first,
                       kRestoredWritesProperty));
  }

  void ReconcilePartitions(const TableRow& table,
                           const TableEvidence& evidence,
                           const IdSet& aborted) {
    if (table.schema.partition_columns.empty()) return;
    std::set<std::string> written;
    if (!complete_) {
      for (const FoundDirectory& output : evidence.outputs) written.insert(output.partition);
    }
    for (const FoundDirectory& write : evidence.writes) {
      if (HasCommittedWrite(write.name, aborted)) written.insert(write.partition);
    }
    for (const std::string& name : written) {
      const auto known = known_.partitions.find({table.id, name});
      if (known == known_.partitions.end() || !known->second.dropped_seq.is_none())
        Add(Put<PartitionRow>{
            {table.id,
             name,
             known == known_.partitions.end() ? counters_.seq : known->second.created_seq,
             {}}});
    }
    for (const std::string& name : evidence.missing_partitions) {
      Report(table.name,
             PartitionDirectory(table.location, name) +
                 " is missing; if the partition was dropped, create the empty directory and drop "
                 "it again");
    }
  }

  void ExamineExternalTables() {
    for (const auto& [id, table] : known_.tables) {
      if (table.kind != TableKind::kExternal || known_.dropped_tables.contains(id)) continue;
      for (const std::string& line : ExamineExternalTable(fs_, table)) Report(table.name, line);
    }
  }

  // The writers of a table that was created since may still be running.
  void ReconcileUnknownDirectories(const std::vector<std::string>& strays) {
    for (const std::string& path : strays) {
      result_.report.push_back(
          Printable(path) +
          " belongs to no known table; if a table was created there since the backup, register it");
      if (complete_) continue;
      Add(Put<RetiredLocationRow>{
          {path, WriteId(AboveAllWriteIds(1, options_.now)), {}, counters_.seq}});
    }
  }

  fs::FileSystem& fs_;
  const StoredState& known_;
  const StoredState& backup_;
  const ReconcileOptions& options_;
  bool complete_ = options_.complete;
  std::map<TableId, TableEvidence> evidence_;
  bool has_replicas_ = false;
  CounterRow counters_ = known_.counters;
  std::string questions_;   // lines for the operator
  IdSet kept_compactions_;  // transaction ids
  IdSet abandoned_compactions_;
  TableHistory history_{known_.history};
  Reconciliation result_;
};

}  // namespace

absl::StatusOr<Reconciliation> Reconcile(fs::FileSystem& fs,
                                         const StoredState& known,
                                         const StoredState& backup,
                                         const ReconcileOptions& options) {
  return Reconciler(fs, known, backup, options).Run();
}

}  // namespace skep::duties
