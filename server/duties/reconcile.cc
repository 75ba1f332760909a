#include "server/duties/reconcile.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/duties/reconcile_evidence.h"
#include "server/duties/table_facts.h"
#include "storage/acid/obsolete.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/table/recorded_files.h"

namespace skep::duties {
namespace {

// More than a server issues between two backups.
constexpr int64_t kTransactionGap = 1'000'000'000;  // also of locks and write batches
constexpr int64_t kCatalogGap = 1'000'000;          // of tables and compactions
// Above the highest known write id; several batches may have been open without files.
constexpr int64_t kWriteIdGap = 10'000;
constexpr size_t kNewestListed = 5;
constexpr std::string_view kStreamPositionPrefix = "_meta.ingest.";

std::string RangesText(const IdSet& ids) {
  std::vector<std::string> parts;
  for (const auto& [first, last] : ids.intervals()) {
    parts.push_back(first == last ? std::to_string(first) : fmt::format("{}-{}", first, last));
  }
  return JoinText(parts, ",");
}

// Leaves out the middle of long runs, which an earlier restore skipped. Clients list aborted ids
// one by one.
IdSet WithoutJumps(const IdSet& ids) {
  IdSet jumps;
  for (const auto& [first, last] : ids.intervals())
    jumps.AddRange(first + kWriteIdGap, last - kWriteIdGap);
  return ids.Without(jumps);
}

IdSet DeclaredIds(const Declaration& declaration, const TableName& table) {
  const auto found = declaration.ids.find(table);
  return found == declaration.ids.end() ? IdSet() : found->second;
}

absl::Status DeclarationError(const TableName& table, const IdSet& ids, std::string_view problem) {
  if (ids.empty()) return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidRequest,
      fmt::format("write ids {} of {} {}", RangesText(ids), table.ToString(), problem));
}

struct Question {
  IdSet ids;
  // If there is one, `--committed` must name the ids.
  std::string_view warning;
};

// What is known of one table's write ids before the operator's declarations.
struct Findings {
  int64_t next_write_id = 0;
  IdSet declarable;
  IdSet aborted;
  IdSet unfinished;                 // aborted, whatever is declared
  std::vector<Question> questions;  // an id belongs to the first that has it
};

class Reconciler {
 public:
  Reconciler(fs::FileSystem& fs, const StoredState& backup, const ReconcileOptions& options)
      : fs_(fs), backup_(backup), options_(options), counters_(backup.counters) {}

  absl::StatusOr<Reconciliation> Run() {
    for (const auto& [id, table] : backup_.tables) {
      if (backup_.dropped_tables.contains(id) || table.kind == TableKind::kExternal) continue;
      auto evidence = GatherEvidence(fs_, backup_, table);
      SKEP_RETURN_IF_ERROR(Annotate(evidence.status(), table.name.ToString()));
      evidence_[id] = *std::move(evidence);
    }
    SKEP_RETURN_IF_ERROR(CheckDeclaredTables());
    UsePreviousStore();
    AdvanceCounters();
    EndWhatWasRunning();
    for (const auto& [id, evidence] : evidence_)
      SKEP_RETURN_IF_ERROR(ReconcileTable(backup_.tables.at(id), evidence));
    if (!questions_.empty()) {
      return MakeError(
          ErrorReason::kInvalidRequest,
          "nothing shows whether these writes committed:\n" + questions_ +
              "Nothing was changed. Run the command again with an answer for each. DB.TABLE or "
              "`all` answers for many at once, but --committed must name the ids that have a "
              "warning");
    }
    RetireLaterLocations();
    ReconcileUnknownDirectories();
    AbortTransactions();
    Add(Put<CounterRow>{counters_});
    return std::move(result_);
  }

 private:
  void Add(Effect effect) { result_.effects.push_back(std::move(effect)); }
  void Report(const TableName& table, const std::string& text) {
    result_.report.push_back(table.ToString() + ": " + Printable(text));
  }

  absl::Status CheckDeclaredTables() const {
    std::set<TableName> known;
    for (const auto& [id, evidence] : evidence_) known.insert(backup_.tables.at(id).name);
    for (const Declaration* declaration : {&options_.aborted, &options_.committed}) {
      for (const auto& [table, ids] : declaration->ids) {
        if (!known.contains(table))
          return DeclarationError(table, ids, "are not in doubt: the backup has no such table");
      }
      for (const TableName& table : declaration->tables) {
        if (known.contains(table)) continue;
        return MakeError(ErrorReason::kInvalidRequest,
                         "the backup has no transactional table " + table.ToString());
      }
    }
    return absl::OkStatus();
  }

  // A store that a table is ahead of is itself an old copy, in which a committed write may be open.
  void UsePreviousStore() {
    if (options_.previous == nullptr) return;
    previous_ = options_.previous;
    for (const auto& [id, table] : previous_->tables) {
      if (!previous_->dropped_tables.contains(id)) previous_tables_[table.location] = &table;
    }
    for (const auto& [id, evidence] : evidence_) {
      const TableRow& table = backup_.tables.at(id);
      const TableRow* later = PreviousTableAt(table.location);
      if (later == nullptr) continue;
      if (evidence.highest_write_id < later->next_write_id.value() &&
          HighestCompaction(evidence) < previous_->counters.next_txn)
        continue;
      Report(table.name, "is ahead of the previous store, so that store is not used");
      previous_ = nullptr;
      previous_tables_.clear();
    }
  }

  // It may be another table than the backup has there.
  const TableRow* PreviousTableAt(const std::string& location) const {
    const auto found = previous_tables_.find(location);
    return found == previous_tables_.end() ? nullptr : found->second;
  }

  static TxnId HighestCompaction(const TableEvidence& evidence) {
    return evidence.compactions.empty() ? TxnId() : evidence.compactions.rbegin()->first;
  }

  // An id above all that may have been issued, if `next` is only known to have been reached. The
  // clock counts faster than ids are issued and has advanced since any earlier restore, so no gap
  // may take an id past it. Ids that came from another server may be ahead of it anyway.
  template <class Unit>
  int64_t AboveAllIssued(int64_t next, int64_t gap) const {
    const int64_t clock = std::chrono::duration_cast<Unit>(options_.now.time_since_epoch()).count();
    return next <= clock ? clock : next + gap;
  }

  void AdvanceCounters() {
    CounterRow later = options_.previous != nullptr ? options_.previous->counters : counters_;
    for (const auto& [id, evidence] : evidence_)
      later.next_txn = std::max(later.next_txn, HighestCompaction(evidence).Next());
    const auto advance = []<class Id>(Id& counter, Id least, int64_t gap) {
      counter = Id(std::max(counter, least).value() + gap);
    };
    const auto advance_safely = [this]<class Id>(Id& counter, Id least) {
      const int64_t next = std::max(counter, least).value();
      const int64_t safe = AboveAllIssued<std::chrono::microseconds>(next, kTransactionGap);
      counter = Id(previous_ != nullptr ? std::min(next + kTransactionGap, safe) : safe);
    };
    advance_safely(counters_.next_txn, later.next_txn);
    advance_safely(counters_.next_lock, later.next_lock);
    advance(counters_.seq, later.seq, kTransactionGap);
    advance(counters_.next_table, later.next_table, kCatalogGap);
    advance(counters_.next_compaction, later.next_compaction, kCatalogGap);
  }

  int64_t AboveAllWriteIds(int64_t next) const {
    return AboveAllIssued<std::chrono::milliseconds>(next, kWriteIdGap);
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

  // A client or worker that is still alive must not be told a wrong outcome of its transaction.
  void AbortTransactions() {
    const StoredState& latest = previous_ != nullptr ? *previous_ : backup_;
    IdSet compactions;
    IdSet others;
    IdSet lost;
    for (const auto& [first, row] : latest.aborted_txns) {
      IdSet& ids = row.cause == AbortCause::kCompaction ? compactions : others;
      (row.cause == AbortCause::kNone ? lost : ids).AddRange(first.value(), row.last.value());
    }
    for (const auto& [id, txn] : latest.txns) {
      const bool compacts =
          txn.type == TxnType::kCompaction || txn.type == TxnType::kRebalanceCompaction;
      (compacts ? compactions : others).Add(id.value());
    }
    IdSet undecided;
    for (const auto& [id, txn] : backup_.txns) undecided.Add(id.value());
    undecided.AddRange(backup_.counters.next_txn.value(), counters_.next_txn.value() - 1);
    undecided = undecided.Without(kept_compactions_);
    compactions = compactions.Intersect(undecided).With(abandoned_compactions_);
    undecided = undecided.Without(compactions);
    lost = previous_ != nullptr ? lost.Intersect(undecided) : undecided;
    const auto end = [this](const IdSet& ids, AbortCause cause) {
      for (const auto& [first, last] : ids.intervals())
        Add(Put<AbortedTxnsRow>{{TxnId(first), TxnId(last), cause}});
    };
    end(compactions, AbortCause::kCompaction);
    end(others.Intersect(undecided).Without(lost), AbortCause::kRestore);
    end(lost, AbortCause::kNone);
    counters_.cleaned_aborts = std::max(counters_.cleaned_aborts, latest.counters.cleaned_aborts);
  }

  absl::Status ReconcileTable(TableRow table, const TableEvidence& evidence) {
    const TableRow* later = PreviousTableAt(table.location);
    const Findings findings =
        later != nullptr ? FindInStore(table, *later, evidence) : FindInFiles(table, evidence);
    SKEP_ASSIGN_OR_RETURN(const IdSet aborted, Decide(table, evidence, findings));
    for (auto it = backup_.aborted_write_ids.lower_bound({table.id, WriteId()});
         it != backup_.aborted_write_ids.end() && it->second.table == table.id;
         ++it) {
      Add(EraseAbortedWriteIds{table.id, it->second.first});
    }
    for (const auto& [first, last] : aborted.intervals())
      Add(Put<AbortedWriteIdsRow>{{table.id, WriteId(first), WriteId(last)}});
    for (const auto& [txn, needed] : evidence.compactions) {
      const bool counts = later != nullptr ? CompactionCommitted(*later, txn) : needed;
      const bool kept = DeclaredRebalance(table, evidence, txn).value_or(counts);
      (kept ? kept_compactions_ : abandoned_compactions_).Add(txn.value());
    }
    ReportWrites(table, evidence, aborted);
    ReconcilePartitions(table, later, evidence, aborted);
    ReconcileStreamPositions(table, later, evidence);
    ReconcileFiles(table, later, aborted);
    table.files_recorded = false;
    table.next_write_id = WriteId(findings.next_write_id);
    Add(Put<TableChangeRow>{{table.id, counters_.seq, counters_.seq}});
    Add(Put<TableRow>{std::move(table)});
    return absl::OkStatus();
  }

  // Keeps the newest known record, so that lost files are still noticed. The sweeper adds the
  // directories that were written since.
  void ReconcileFiles(const TableRow& table, const TableRow* later, const IdSet& aborted) {
    if (later == nullptr) return;
    const auto for_each_file = [](const StoredState& store, TableId id, const auto& visit) {
      const auto end = store.files.lower_bound({id.Next(), "", ""});
      for (auto it = store.files.lower_bound({id, "", ""}); it != end; ++it) {
        visit(std::get<1>(it->first), std::get<2>(it->first), it->second);
      }
    };
    for_each_file(backup_, table.id, [&](const auto& partition, const auto& path, int64_t) {
      Add(EraseFile{table.id, partition, path});
    });
    const IdSet overridden = aborted.Without(AbortedWriteIdsOf(*previous_, later->id));
    for_each_file(*previous_, later->id, [&](const auto& partition, const auto& path, auto size) {
      const auto dir = acid::ParseDirName(table::DirectoryOfFile(path)).value_or(std::nullopt);
      if (dir && overridden.CountWithin(dir->min_write_id, dir->max_write_id) > 0) return;
      Add(Put<FileRow>{{table.id, partition, path, size}});
    });
  }

  // Writers of the tables that the backup does not know may still be running.
  void RetireLaterLocations() {
    if (options_.previous == nullptr) return;
    for (const auto& [location, row] : options_.previous->retired_locations) {
      Add(Put<RetiredLocationRow>{row});
    }
    for (const auto& [id, table] : options_.previous->tables) {
      if (backup_.tables.contains(id) || table.next_write_id == WriteId(1)) continue;
      Add(Put<RetiredLocationRow>{{table.location, table.next_write_id, {}, counters_.seq}});
    }
  }

  static IdSet UnfinishedIds(const TableEvidence& evidence) {
    IdSet ids;
    for (const auto& [id, path] : evidence.unfinished) ids.Add(id);
    return ids.Without(evidence.merged);
  }

  // A commit is in the store before it is acknowledged, so what is open there did not commit.
  Findings FindInStore(const TableRow& table,
                       const TableRow& later,
                       const TableEvidence& evidence) const {
    const int64_t next = std::max(table.next_write_id, later.next_write_id).value();
    const IdSet known = AbortedWriteIdsOf(backup_, table.id);
    Findings findings{.next_write_id = std::min(next + kWriteIdGap, AboveAllWriteIds(next)),
                      .declarable = evidence.undecided};
    findings.declarable.RemoveAbove(next - 1);
    findings.aborted = AbortedWriteIdsOf(*previous_, later.id);
    findings.aborted = findings.aborted.With(OpenWriteIdsOf(*previous_, later.id));
    if (later.id == table.id) {
      findings.aborted = findings.aborted.Intersect(findings.declarable).With(known);
    } else {
      findings.declarable = findings.declarable.With(known);
    }
    const IdSet unfinished = UnfinishedIds(evidence);
    findings.unfinished = unfinished.Intersect(findings.aborted);
    findings.questions.push_back({unfinished.Without(findings.aborted),
                                  "committed in the previous store, but a file is incomplete"});
    return findings;
  }

  Findings FindInFiles(const TableRow& table, const TableEvidence& evidence) const {
    const int64_t next = std::max(table.next_write_id.value(), evidence.highest_write_id + 1);
    IdSet undecided = evidence.undecided;
    undecided.RemoveAbove(std::min(next + kWriteIdGap, AboveAllWriteIds(next)) - 1);
    Findings findings{.next_write_id = AboveAllWriteIds(next),
                      .declarable = undecided,
                      .unfinished = UnfinishedIds(evidence)};
    // A writer may still be alive, and must not add files under an id that counts as committed.
    findings.aborted = findings.unfinished.With(WithoutJumps(undecided.Without(evidence.covered)));

    // A missing directory may be an unmounted one, with files of any write id.
    const bool unseen =
        evidence.table_missing ? previous_ == nullptr : !evidence.missing_partitions.empty();
    const IdSet open = undecided.Without(findings.unfinished).Without(evidence.merged);
    if (unseen) {
      findings.questions.push_back(
          {WithoutJumps(open),
           "a table or partition directory is missing; mount it unless it was dropped"});
    }
    findings.questions.push_back(
        {open.Intersect(evidence.overwrites), "an overwrite, truncate or dropped partition"});
    findings.questions.push_back({open.Intersect(evidence.unclear), "the files may be incomplete"});
    findings.questions.push_back({open.Intersect(evidence.written), ""});
    ReviewAborts(table, evidence, findings);
    return findings;
  }

  // The backup's aborted write ids must not hide the rows of a table that was created at this
  // location later.
  void ReviewAborts(const TableRow& table,
                    const TableEvidence& evidence,
                    Findings& findings) const {
    const IdSet known = AbortedWriteIdsOf(backup_, table.id);
    const acid::Listing all = AllDirectories(evidence.survey);
    const auto compacted_before_backup = [&](const acid::AcidDir& dir) {
      return dir.name.visibility > table.adopted_txn_bound &&
             dir.name.visibility < backup_.counters.next_txn;
    };
    if (all.dirs.empty() || std::ranges::any_of(all.dirs, compacted_before_backup)) {
      findings.aborted = findings.aborted.With(known);
      return;
    }
    findings.aborted = findings.aborted.With(known.Without(evidence.covered));
    findings.declarable = findings.declarable.With(known);
    findings.questions.push_back(
        {evidence.missing_partitions.empty() ? acid::WriteIdsOnDisk(all, known) : known,
         "aborted in the backup; committed only if the table was dropped and created again"});
  }

  // Applies the declarations, notes the questions that they leave, and returns the aborted ids.
  absl::StatusOr<IdSet> Decide(const TableRow& table,
                               const TableEvidence& evidence,
                               const Findings& findings) {
    const TableName& name = table.name;
    const IdSet said_aborted = DeclaredIds(options_.aborted, name);
    const IdSet said_committed = DeclaredIds(options_.committed, name);
    SKEP_RETURN_IF_ERROR(DeclarationError(
        name, said_aborted.Intersect(said_committed), "are given both outcomes; choose one"));
    SKEP_RETURN_IF_ERROR(DeclarationError(
        name,
        said_aborted.Without(findings.aborted).With(said_committed).Without(findings.declarable),
        "are not in doubt; declare only those that the report lists"));
    if (const IdSet ids = said_committed.Intersect(findings.unfinished); !ids.empty()) {
      const std::string& path = evidence.unfinished.at(ids.intervals().front().first);
      return DeclarationError(
          name,
          ids,
          "cannot count as committed: " + Printable(path) +
              " has an incomplete file; if it was damaged after the commit, put it back first");
    }

    const bool rest_committed = options_.committed.tables.contains(name) ||
                                (options_.committed.all && !options_.aborted.tables.contains(name));
    const bool rest_aborted =
        !rest_committed && (options_.aborted.all || options_.aborted.tables.contains(name));
    IdSet aborted = findings.aborted.Without(said_committed)
                        .With(said_aborted.Intersect(evidence.written))
                        .With(WithoutJumps(said_aborted));
    IdSet settled = said_aborted.With(said_committed);
    IdSet asked;
    for (const auto& [all_ids, warning] : findings.questions) {
      const IdSet ids = all_ids.Without(settled);
      settled = settled.With(ids);
      if (ids.empty() || (rest_committed && warning.empty())) continue;
      if (rest_aborted) {
        aborted = aborted.With(ids);
        continue;
      }
      asked = asked.With(ids);
      questions_ += fmt::format("  --committed or --aborted {}={}{}\n",
                                name.ToString(),
                                RangesText(ids),
                                warning.empty() ? "" : fmt::format(" (warning: {})", warning));
    }
    ListNewest(evidence, asked);
    if ((rest_committed || rest_aborted) && PreviousTableAt(table.location) != nullptr &&
        !evidence.writes.empty())
      Report(name, "the previous store shows the outcomes; to override one, name its write id");
    return aborted;
  }

  // A write that did not commit is most likely among the last.
  void ListNewest(const TableEvidence& evidence, const IdSet& ids) {
    std::vector<std::pair<Timestamp, std::string>> newest;
    for (const FoundDirectory& write : evidence.writes) {
      if (ids.CountWithin(write.name.min_write_id, write.name.max_write_id) == 0) continue;
      newest.emplace_back(fs::DirectoryTime(fs_, write.path).value_or(Timestamp()), write.path);
    }
    std::ranges::sort(newest, std::greater());
    newest.resize(std::min(newest.size(), kNewestListed));
    for (const auto& [time, path] : newest)
      questions_ += fmt::format("    {} {}\n", FormatRfc3339(time), Printable(path));
  }

  bool CompactionCommitted(const TableRow& later, TxnId txn) const {
    if (txn <= later.adopted_txn_bound)
      return std::ranges::count(later.adopted_aborted_txns, txn.value()) == 0;
    const auto after = previous_->aborted_txns.upper_bound(txn);
    const bool aborted =
        after != previous_->aborted_txns.begin() && txn <= std::prev(after)->second.last;
    return !aborted && !previous_->txns.contains(txn);
  }

  // Whether the operator says that an unclear rebalance committed. Notes a question if nothing
  // does.
  std::optional<bool> DeclaredRebalance(const TableRow& table,
                                        const TableEvidence& evidence,
                                        TxnId txn) {
    const auto rebalance = evidence.unclear_rebalances.find(txn);
    if (rebalance == evidence.unclear_rebalances.end()) return std::nullopt;
    const bool committed = options_.committed.rebalances.contains(txn);
    if (committed != options_.aborted.rebalances.contains(txn)) return committed;
    if (PreviousTableAt(table.location) != nullptr) return std::nullopt;
    questions_ += fmt::format(
        "  --committed or --aborted {}=v{} (warning: a rebalance, after which rows were "
        "deleted; name it in either answer)\n    {}\n",
        table.name.ToString(),
        txn.value(),
        Printable(rebalance->second));
    return std::nullopt;
  }

  void ReportWrites(const TableRow& table, const TableEvidence& evidence, const IdSet& aborted) {
    if (evidence.table_missing) {
      Report(table.name,
             table.location +
                 " is missing; use `skepctl drop table`, or mount the warehouse and restore again");
    }
    for (const auto& [id, path] : evidence.unfinished) {
      if (aborted.Contains(id))
        Report(table.name, path + " has an incomplete file, so its write counts as aborted");
    }
    const IdSet declared = DeclaredIds(options_.aborted, table.name).Intersect(evidence.undecided);
    for (const FoundDirectory& output : evidence.outputs) {
      if (output.name.kind == acid::DirKind::kBase &&
          declared.CountWithin(1, output.name.max_write_id) > 0)
        Report(table.name, "--aborted cannot remove rows that were compacted into " + output.path);
    }
    const IdSet ids = evidence.covered.Intersect(evidence.undecided);
    if (ids.empty()) return;
    const IdSet discarded = ids.Intersect(aborted);
    std::string counted = discarded.empty() ? "all" : "all but " + RangesText(discarded);
    if (discarded == ids) counted = "none";
    Report(table.name,
           fmt::format("write ids not decided in the backup: {}; {} count as committed",
                       RangesText(ids),
                       counted));
  }

  void ReconcileStreamPositions(TableRow& table,
                                const TableRow* later,
                                const TableEvidence& evidence) {
    const bool is_known = later != nullptr && later->id == table.id &&
                          !options_.aborted.ids.contains(table.name) &&
                          !options_.committed.ids.contains(table.name);
    const bool was_written = !evidence.writes.empty() || !evidence.outputs.empty();
    for (const auto& [key, value] : is_known ? later->properties : table.properties) {
      if (!key.starts_with(kStreamPositionPrefix)) continue;
      if (is_known) {
        table.properties[key] = value;
      } else if (was_written) {
        Report(table.name,
               "the position " + key + " is that of the backup; resuming from it repeats rows");
      }
    }
  }

  void ReconcilePartitions(const TableRow& table,
                           const TableRow* later,
                           const TableEvidence& evidence,
                           const IdSet& aborted) {
    if (table.schema.partition_columns.empty()) return;
    std::set<std::string> written;
    for (const FoundDirectory& output : evidence.outputs) written.insert(output.partition);
    for (const FoundDirectory& write : evidence.writes) {
      const int64_t first = write.name.min_write_id;
      const int64_t last = write.name.max_write_id;
      if (aborted.CountWithin(first, last) <= last - first) written.insert(write.partition);
    }
    for (const std::string& name : written) {
      const auto known = backup_.partitions.find({table.id, name});
      if (known == backup_.partitions.end() || !known->second.dropped_seq.is_none())
        Add(Put<PartitionRow>{{table.id, name, counters_.seq, {}}});
    }
    for (const std::string& name : evidence.missing_partitions) {
      if (later != nullptr && !PreviousHasPartition(later->id, name)) {
        Add(ErasePartition{table.id, name});
        continue;
      }
      Report(table.name,
             DirectoryOf(table, name) +
                 " is missing; if the partition was dropped, create the empty directory and drop "
                 "it again");
    }
  }

  bool PreviousHasPartition(TableId table, const std::string& name) const {
    const auto found = previous_->partitions.find({table, name});
    return found != previous_->partitions.end() && found->second.dropped_seq.is_none();
  }

  // Directories beside the known tables are probably tables that were created since. Their writers
  // may still be running.
  void ReconcileUnknownDirectories() {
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
        if (previous_ != nullptr) continue;
        Add(Put<RetiredLocationRow>{{path, WriteId(AboveAllWriteIds(1)), {}, counters_.seq}});
      }
    }
  }

  fs::FileSystem& fs_;
  const StoredState& backup_;
  const ReconcileOptions& options_;
  const StoredState* previous_ = nullptr;                   // if it can be trusted
  std::map<std::string, const TableRow*> previous_tables_;  // its live tables by location
  std::map<TableId, TableEvidence> evidence_;
  CounterRow counters_;
  std::string questions_;   // lines for the operator
  IdSet kept_compactions_;  // transaction ids
  IdSet abandoned_compactions_;
  Reconciliation result_;
};

}  // namespace

absl::StatusOr<Reconciliation> Reconcile(fs::FileSystem& fs,
                                         const StoredState& backup,
                                         const ReconcileOptions& options) {
  return Reconciler(fs, backup, options).Run();
}

}  // namespace skep::duties
