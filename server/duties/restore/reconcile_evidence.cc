#include "server/duties/restore/reconcile_evidence.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "server/duties/restore/write_inspection.h"
#include "storage/acid/markers.h"
#include "storage/acid/obsolete.h"
#include "storage/base/status_macros.h"
#include "storage/table/record/manifest.h"
#include "storage/table/record/rebalance_check.h"

namespace skep::duties {
namespace {

// The directory of a file in a manifest. An original file counts as part of base 0.
acid::AcidDirName DirectoryOfInput(const std::string& file) {
  const acid::AcidDirName original{.kind = acid::DirKind::kBase};
  return acid::ParseDirName(file.substr(0, file.find('/'))).value_or(original).value_or(original);
}

// Adds the evidence of one table or partition directory.
class DirectoryExaminer {
 public:
  DirectoryExaminer(fs::FileSystem& fs,
                    const StoredState& known,
                    const TableRow& table,
                    const std::string& partition,
                    TableEvidence& evidence)
      : fs_(fs),
        known_(known),
        table_(table),
        partition_(partition),
        dir_(PartitionDirectory(table.location, partition)),
        evidence_(evidence) {
    for (const acid::AcidDir& listed : evidence.survey.at(partition).listing.dirs)
      names_.push_back(listed.name);
    // Whether an output is needed depends on the later ones.
    std::ranges::stable_sort(names_, std::greater(), &acid::AcidDirName::visibility);
  }

  void Run() {
    for (const acid::AcidDirName& name : names_) {
      const FoundDirectory found{partition_, fs::JoinPath(dir_, name.name), name};
      std::optional<table::Manifest> manifest;
      if (!name.statement) manifest = table::ReadManifest(fs_, found.path).value_or(std::nullopt);
      const bool is_output =
          !name.visibility.is_none() || (manifest.has_value() && !IsRebalanceInDoubt(found));
      const bool from_start = is_output && name.kind == acid::DirKind::kBase;
      const int64_t first = from_start ? 1 : std::max<int64_t>(name.min_write_id, 1);
      evidence_.covered.AddRange(first, name.max_write_id);
      evidence_.highest_write_id = std::max(evidence_.highest_write_id, name.max_write_id);
      if (is_output) AddOutput(found, manifest);
      if (evidence_.undecided.CountWithin(first, name.max_write_id) == 0) continue;
      (is_output ? evidence_.outputs : evidence_.writes).push_back(found);
      if (!is_output) AddWrite(found);
    }
  }

 private:
  // One with a write id of its own may have aborted, like an overwrite. It has committed if what it
  // replaces is gone.
  bool IsRebalanceInDoubt(const FoundDirectory& base) const {
    const auto is_replaced = [&](const acid::AcidDirName& other) {
      return other.max_write_id < base.name.max_write_id;
    };
    return Has(base, acid::kRebalanceFile) &&
           (std::ranges::any_of(names_, is_replaced) || evidence_.survey.at(partition_).has_others);
  }

  void AddWrite(const FoundDirectory& write) {
    const acid::AcidDirName& name = write.name;
    evidence_.written.AddRange(name.min_write_id, name.max_write_id);
    if (name.kind == acid::DirKind::kBase) evidence_.overwrites.Add(name.max_write_id);
    const WriteProgress progress = InspectWrite(fs_, table_, dir_, name);
    if (progress == WriteProgress::kUnclear)
      evidence_.unclear.AddRange(name.min_write_id, name.max_write_id);
    if (progress == WriteProgress::kUnfinished)
      evidence_.unfinished.try_emplace(name.max_write_id, write.path);
  }

  void AddOutput(const FoundDirectory& output, const std::optional<table::Manifest>& manifest) {
    for (const auto& [file, size] : manifest.value_or(table::Manifest())) {
      const acid::AcidDirName input = DirectoryOfInput(file);
      // The id in the name of a compacted base may have aborted, as may some of a stream batch.
      if (input.statement && input.min_write_id == input.max_write_id)
        evidence_.merged.Add(input.max_write_id);
    }
    const TxnId txn = output.name.visibility;
    if (txn <= table_.adopted_txn_bound) return;
    if (HasEnded(known_, txn) && !evidence_.reopened.rebalances.contains(txn)) return;
    bool& needed = evidence_.compactions[txn];
    if (Has(output, acid::kUnfinishedFile)) return;
    // Only a committed output is read, and its manifest proves that its own inputs were merged.
    const bool committed =
        read_by_needed_.contains(output.name.name) || HasReplacedInputs(output, manifest);
    if (!committed && !HasLaterDeletes(output.name)) return;
    if (!committed && table::MayBeRebalanced(fs_, output.path)) {
      evidence_.unclear_rebalances.emplace(txn, output.path);
      return;
    }
    // A major compaction may count either way.
    needed = true;
    needed_.push_back(output.name);
    for (const auto& [file, size] : manifest.value_or(table::Manifest()))
      read_by_needed_.insert(DirectoryOfInput(file).name);
  }

  bool Has(const FoundDirectory& output, std::string_view file) const {
    return fs_.Stat(fs::JoinPath(output.path, file)).ok();
  }

  bool HasReplacedInputs(const FoundDirectory& output,
                         const std::optional<table::Manifest>& manifest) const {
    if (!manifest) return !fs_.List(output.path).value_or(std::vector<fs::DirEntry>()).empty();
    const auto was_cleaned_for_it = [&](const auto& input) {
      const auto replaces = [&](const acid::AcidDirName& later) {
        return acid::Covers(later, DirectoryOfInput(input.first));
      };
      return !fs_.Stat(fs::JoinPath(dir_, input.first)).ok() &&
             std::ranges::none_of(needed_, replaces);
    };
    return std::ranges::any_of(*manifest, was_cleaned_for_it);
  }

  bool HasLaterDeletes(const acid::AcidDirName& output) const {
    return output.kind == acid::DirKind::kBase &&
           std::ranges::any_of(names_, [&](const acid::AcidDirName& other) {
             return other.kind == acid::DirKind::kDeleteDelta &&
                    other.min_write_id > output.max_write_id;
           });
  }

  fs::FileSystem& fs_;
  const StoredState& known_;
  const TableRow& table_;
  const std::string& partition_;
  const std::string dir_;
  TableEvidence& evidence_;
  std::vector<acid::AcidDirName> names_;
  std::vector<acid::AcidDirName> needed_;
  std::set<std::string> read_by_needed_;
};

}  // namespace

absl::StatusOr<TableEvidence> GatherEvidence(fs::FileSystem& fs,
                                             const StoredState& known,
                                             const TableRow& table,
                                             const Reopened& reopened) {
  TableEvidence evidence{.reopened = reopened};
  evidence.undecided = UndecidedWriteIdsOf(known, table.id).With(reopened.write_ids);
  const state::SweepTarget target{
      table.id, table.name, table.location, table.schema.partition_columns.size()};
  absl::StatusOr<TableSurvey> survey = SurveyTable(fs, target, [] { return false; });
  evidence.table_missing = absl::IsNotFound(survey.status());
  if (evidence.table_missing) return evidence;
  SKEP_ASSIGN_OR_RETURN(evidence.survey, std::move(survey));
  for (const auto& [partition, found] : evidence.survey)
    DirectoryExaminer(fs, known, table, partition, evidence).Run();
  for (auto it = known.partitions.lower_bound({table.id, ""});
       it != known.partitions.end() && it->second.table == table.id;
       ++it) {
    if (!evidence.survey.contains(it->second.name) && it->second.dropped_seq.is_none())
      evidence.missing_partitions.push_back(it->second.name);
  }
  return evidence;
}

IdSet OpenWriteIdsOf(const StoredState& state, TableId table) {
  IdSet ids;
  for (auto it = state.write_ids.lower_bound({table, WriteId()});
       it != state.write_ids.end() && it->second.table == table;
       ++it) {
    ids.Add(it->second.write_id.value());
  }
  return ids;
}

IdSet UndecidedWriteIdsOf(const StoredState& state, TableId table) {
  const auto row = state.tables.find(table);
  IdSet ids = OpenWriteIdsOf(state, table);
  ids.AddRange(row == state.tables.end() ? 1 : row->second.next_write_id.value(), INT64_MAX - 1);
  return ids;
}

IdSet AbortedWriteIdsOf(const StoredState& state, TableId table) {
  IdSet ids;
  for (auto it = state.aborted_write_ids.lower_bound({table, WriteId()});
       it != state.aborted_write_ids.end() && it->second.table == table;
       ++it) {
    ids.AddRange(it->second.first.value(), it->second.last.value());
  }
  return ids;
}

}  // namespace skep::duties
