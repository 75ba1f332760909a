#include "server/duties/restore/reconcile_outcomes.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "storage/acid/obsolete.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/table/record/recorded_files.h"

namespace skep::duties {
namespace {

// Above the highest known write id; several batches may have been open without files.
constexpr int64_t kWriteIdGap = 10'000;
constexpr size_t kNewestListed = 5;

// Leaves out the middle of long runs, which an earlier restore skipped. Clients list aborted ids
// one by one.
IdSet WithoutJumps(const IdSet& ids) {
  IdSet jumps;
  for (const auto& [first, last] : ids.intervals())
    jumps.AddRange(first + kWriteIdGap, last - kWriteIdGap);
  return ids.Without(jumps);
}

absl::Status DeclarationError(const TableName& table, const IdSet& ids, std::string_view problem) {
  if (ids.empty()) return absl::OkStatus();
  return MakeError(
      ErrorReason::kInvalidRequest,
      fmt::format("write ids {} of {} {}", FormatRanges(ids), table.ToString(), problem));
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

class OutcomeFinder {
 public:
  OutcomeFinder(fs::FileSystem& fs, const ReconcileOptions& options, const RestoredTable& table)
      : fs_(fs),
        options_(options),
        known_(table.known),
        table_(table.row),
        evidence_(table.evidence),
        complete_(table.complete),
        newer_than_backup_(table.newer_than_backup) {}

  absl::StatusOr<Outcomes> Run() {
    const Findings findings = complete_ ? FindInStore() : FindInFiles();
    outcomes_.next_write_id = findings.next_write_id;
    SKEP_ASSIGN_OR_RETURN(outcomes_.aborted, Decide(findings));
    for (const auto& [txn, needed] : evidence_.compactions)
      outcomes_.compactions[txn] = DeclaredRebalance(txn).value_or(needed && !complete_);
    ReportWrites(outcomes_.aborted);
    return std::move(outcomes_);
  }

 private:
  void Report(std::string text) { outcomes_.report.push_back(std::move(text)); }

  IdSet UnfinishedIds() const {
    IdSet ids;
    for (const auto& [id, path] : evidence_.unfinished) ids.Add(id);
    return ids.Without(evidence_.merged);
  }

  // A commit is in the store before it is acknowledged, so what is open there did not commit.
  Findings FindInStore() const {
    const int64_t next = table_.next_write_id.value();
    Findings findings{
        .next_write_id = std::min(next + kWriteIdGap, AboveAllWriteIds(next, options_.now)),
        .declarable = evidence_.undecided,
        .aborted = AbortedWriteIdsOf(known_, table_.id).With(OpenWriteIdsOf(known_, table_.id))};
    findings.declarable.RemoveAbove(next - 1);
    findings.unfinished = UnfinishedIds().Intersect(findings.aborted);
    return findings;
  }

  Findings FindInFiles() const {
    const int64_t next = std::max(table_.next_write_id.value(), evidence_.highest_write_id + 1);
    IdSet undecided = evidence_.undecided;
    undecided.RemoveAbove(std::min(next + kWriteIdGap, AboveAllWriteIds(next, options_.now)) - 1);
    Findings findings{.next_write_id = AboveAllWriteIds(next, options_.now),
                      .declarable = undecided,
                      .unfinished = UnfinishedIds()};
    // A writer may still be alive, and must not add files under an id that counts as committed.
    findings.aborted = findings.unfinished.With(WithoutJumps(undecided.Without(evidence_.covered)));

    // A missing directory may be an unmounted one, with files of any write id.
    const bool unseen = evidence_.table_missing || !evidence_.missing_partitions.empty();
    const IdSet open = undecided.Without(findings.unfinished).Without(evidence_.merged);
    if (unseen) {
      findings.questions.push_back(
          {WithoutJumps(open),
           "a table or partition directory is missing; mount it unless it was dropped"});
    }
    findings.questions.push_back({open.Intersect(evidence_.overwrites),
                                  "an overwrite, truncate or dropped partition, or a rebalance"});
    findings.questions.push_back(
        {open.Intersect(evidence_.unclear), "the files may be incomplete"});
    findings.questions.push_back({open.Intersect(evidence_.written), ""});
    ReviewAborts(findings);
    return findings;
  }

  // Aborted write ids must not hide the rows of a table that was put at this location later.
  void ReviewAborts(Findings& findings) const {
    const IdSet aborted = AbortedWriteIdsOf(known_, table_.id);
    const acid::Listing all = AllDirectories(evidence_.survey);
    const std::vector<acid::AcidDirName> recorded = RecordedDirectories(all);
    const auto is_known_output = [&](const acid::AcidDir& dir) {
      return dir.name.visibility > table_.adopted_txn_bound &&
             dir.name.visibility < known_.counters.next_txn;
    };
    if (all.dirs.empty() || std::ranges::any_of(all.dirs, is_known_output) ||
        (newer_than_backup_ && !recorded.empty())) {
      findings.aborted = findings.aborted.With(aborted);
      return;
    }
    IdSet batches;  // most end with unused ids
    for (const acid::AcidDirName& name : recorded) {
      if (acid::IsStreamingDelta(name)) batches.AddRange(name.min_write_id, name.max_write_id);
    }
    const IdSet doubted = aborted.Without(batches);
    findings.aborted = findings.aborted.With(aborted.Without(doubted.Intersect(evidence_.covered)));
    findings.declarable = findings.declarable.With(aborted);
    findings.questions.push_back(
        {evidence_.missing_partitions.empty() ? acid::WriteIdsOnDisk(all, doubted) : doubted,
         "known to have aborted; committed only if the table was dropped and created again"});
  }

  std::vector<acid::AcidDirName> RecordedDirectories(const acid::Listing& listing) const {
    std::set<std::string_view> recorded;
    ForEachRecordedFile(known_, table_.id, [&](const auto&, const std::string& path) {
      recorded.insert(table::DirectoryOfFile(path));
    });
    std::vector<acid::AcidDirName> names;
    for (const acid::AcidDir& dir : listing.dirs) {
      if (recorded.contains(dir.name.name)) names.push_back(dir.name);
    }
    return names;
  }

  // Applies the declarations, notes the questions that they leave, and returns the aborted ids.
  absl::StatusOr<IdSet> Decide(const Findings& findings) {
    const TableName& name = table_.name;
    const IdSet said_aborted = DeclaredIds(options_.aborted, name);
    const IdSet said_committed = DeclaredIds(options_.committed, name);
    SKEP_RETURN_IF_ERROR(DeclarationError(
        name, said_aborted.Intersect(said_committed), "are given both outcomes; choose one"));
    SKEP_RETURN_IF_ERROR(DeclarationError(
        name,
        said_aborted.Without(findings.aborted).With(said_committed).Without(findings.declarable),
        "are not in doubt; declare only those that the report lists"));
    if (const IdSet ids = said_committed.Intersect(findings.unfinished); !ids.empty()) {
      const std::string& path = evidence_.unfinished.at(ids.intervals().front().first);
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
                        .With(said_aborted.Intersect(evidence_.written))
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
      outcomes_.questions +=
          fmt::format("  --committed or --aborted {}={}{}\n",
                      name.ToString(),
                      FormatRanges(ids),
                      warning.empty() ? "" : fmt::format(" (warning: {})", warning));
    }
    ListNewest(asked);
    return aborted;
  }

  // A write that did not commit is most likely among the last.
  void ListNewest(const IdSet& ids) {
    std::vector<std::pair<Timestamp, std::string>> newest;
    for (const FoundDirectory& write : evidence_.writes) {
      if (ids.CountWithin(write.name.min_write_id, write.name.max_write_id) == 0) continue;
      newest.emplace_back(fs::DirectoryTime(fs_, write.path).value_or(Timestamp()), write.path);
    }
    std::ranges::sort(newest, std::greater());
    newest.resize(std::min(newest.size(), kNewestListed));
    for (const auto& [time, path] : newest)
      outcomes_.questions += fmt::format("    {} {}\n", FormatRfc3339(time), Printable(path));
  }

  // Whether the operator says that an unclear rebalance committed. Notes a question if nothing
  // does.
  std::optional<bool> DeclaredRebalance(TxnId txn) {
    const auto rebalance = evidence_.unclear_rebalances.find(txn);
    if (rebalance == evidence_.unclear_rebalances.end()) return std::nullopt;
    if (options_.committed.rebalances.contains({table_.name, txn})) return true;
    if (options_.aborted.rebalances.contains({table_.name, txn})) return false;
    if (complete_) return std::nullopt;
    outcomes_.questions += fmt::format(
        "  --committed or --aborted {}=v{} (warning: may be a rebalance, after which rows were "
        "deleted; name it in either answer)\n    {}\n",
        table_.name.ToString(),
        txn.value(),
        Printable(rebalance->second));
    return std::nullopt;
  }

  void ReportWrites(const IdSet& aborted) {
    if (evidence_.table_missing) {
      Report(table_.location +
             " is missing; use `skepctl drop table`, or mount the warehouse and restore again");
    }
    for (const auto& [id, path] : evidence_.unfinished) {
      if (aborted.Contains(id))
        Report(path + " has an incomplete file, so its write counts as aborted");
    }
    const IdSet declared =
        DeclaredIds(options_.aborted, table_.name).Intersect(evidence_.undecided);
    for (const FoundDirectory& output : evidence_.outputs) {
      if (output.name.kind == acid::DirKind::kBase &&
          declared.CountWithin(1, output.name.max_write_id) > 0)
        Report("--aborted cannot remove rows that were compacted into " + output.path);
    }
    const IdSet ids = evidence_.covered.Intersect(evidence_.undecided);
    if (ids.empty()) return;
    const IdSet discarded = ids.Intersect(aborted);
    std::string counted = discarded.empty() ? "all" : "all but " + FormatRanges(discarded);
    if (discarded == ids) counted = "none";
    Report(
        fmt::format("undecided write ids: {}; {} count as committed", FormatRanges(ids), counted));
  }

  fs::FileSystem& fs_;
  const ReconcileOptions& options_;
  const StoredState& known_;
  const TableRow& table_;
  const TableEvidence& evidence_;
  const bool complete_;
  const bool newer_than_backup_;
  Outcomes outcomes_;
};

}  // namespace

IdSet DeclaredIds(const Declaration& declaration, const TableName& table) {
  const auto found = declaration.ids.find(table);
  return found == declaration.ids.end() ? IdSet() : found->second;
}

absl::StatusOr<Outcomes> DecideOutcomes(fs::FileSystem& fs,
                                        const ReconcileOptions& options,
                                        const RestoredTable& table) {
  return OutcomeFinder(fs, options, table).Run();
}

absl::Status CheckDeclarations(const StoredState& known,
                               const ReconcileOptions& options,
                               const std::map<TableId, TableEvidence>& evidence) {
  std::map<TableName, const TableEvidence*> by_name;
  for (const auto& [id, found] : evidence) by_name[known.tables.at(id).name] = &found;
  for (const Declaration* declaration : {&options.aborted, &options.committed}) {
    for (const auto& [table, ids] : declaration->ids) {
      if (!by_name.contains(table))
        return DeclarationError(table, ids, "are not in doubt: there is no such table");
    }
    for (const TableName& table : declaration->tables) {
      if (by_name.contains(table)) continue;
      return MakeError(ErrorReason::kInvalidRequest,
                       "there is no transactional table " + table.ToString());
    }
    for (const auto& [table, txn] : declaration->rebalances) {
      if (by_name.contains(table) && by_name.at(table)->unclear_rebalances.contains(txn)) continue;
      return MakeError(
          ErrorReason::kInvalidRequest,
          fmt::format(
              "{}=v{} is not a rebalance in doubt; declare only those that the report lists",
              table.ToString(),
              txn.value()));
    }
  }
  return absl::OkStatus();
}

int64_t AboveAllWriteIds(int64_t next, Timestamp now) {
  return AboveAllIssued<std::chrono::milliseconds>(next, kWriteIdGap, now);
}

}  // namespace skep::duties
