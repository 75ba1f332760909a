#include "server/duties/checks/table_survey.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <absl/synchronization/mutex.h>
#include <fmt/format.h>

#include "storage/base/parallel.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/fs/storage_fault.h"
#include "storage/model/errors.h"
#include "storage/model/remedy.h"
#include "storage/table/partition_walk.h"
#include "storage/table/record/foreign_writes.h"
#include "storage/table/source_errors.h"

namespace skep::duties {
namespace {

using Condition = state::TableCondition;

// Without a record of files, only the write ids show that an empty directory should have some. A
// partitioned table is noticed by its missing partitions.
bool SeemsUnmounted(const TableSurvey& survey, const state::TableView& view) {
  const TableRow& table = view.table;
  const auto found = survey.find("");
  if (table.files_recorded || fs::IsUri(table.location) || found == survey.end() ||
      !found->second.is_empty)
    return false;
  const int64_t first = table.first_write_id.value();
  const int64_t last = table.next_write_id.value() - 1;
  return first <= last && view.write_ids.ids.RangeValidity(first, last) != RangeAnswer::kNone;
}

Condition ConditionAfter(const absl::Status& error, const state::SweepTarget& target) {
  if (fs::IsRefusedRead(error)) {
    const std::string message =
        fmt::format("{} cannot be checked against the store ({}); let skepd read that path",
                    target.name.ToString(),
                    MessageOf(error));
    return {Condition::Kind::kDirectoryMissing,
            MakeError(ReasonOf(error), message, MetadataOf(error))};
  }
  if (!absl::IsNotFound(error)) return {Condition::Kind::kUnchecked, error};
  const absl::Status missing = table::MalformedError(
      target.location,
      "is missing, so the table cannot be checked against the store. Check that it is mounted");
  return {Condition::Kind::kDirectoryMissing, WithRemedy(missing, RepairCommand(target.name))};
}

}  // namespace

void SurveyedDirectory::Add(const fs::DirEntry& entry) {
  is_empty = false;
  has_others |= !acid::IsHiddenName(entry.name) && !acid::DirKindOf(entry.name);
  if (entry.kind != fs::EntryKind::kDirectory) return;
  has_trash |= entry.name == acid::kTrashDir;
  has_temporary |= acid::ParseCompactorTempDirName(entry.name).has_value();
  const auto name = acid::ParseDirName(entry.name);
  if (name.ok() && name->has_value()) listing.dirs.push_back({.name = **name});
}

SurveyedDirectory SurveyDirectory(const std::vector<fs::DirEntry>& entries) {
  SurveyedDirectory found;
  for (const fs::DirEntry& entry : entries) found.Add(entry);
  return found;
}

absl::StatusOr<TableSurvey> SurveyTable(fs::FileSystem& fs,
                                        const state::SweepTarget& target,
                                        const std::function<bool()>& stop,
                                        Refusals* refusals,
                                        size_t threads) {
  TableSurvey survey;
  absl::Mutex mutex;
  std::vector<std::string> children = {""};
  for (size_t level = 0; level <= target.partition_levels; ++level) {
    const std::vector<std::string> names = std::exchange(children, {});
    const auto list = [&](size_t i) -> absl::Status {
      if (stop()) return absl::CancelledError("the survey was interrupted");
      const std::string path = PartitionDirectory(target.location, names[i]);
      const auto entries = fs.List(path);
      if (level > 0 && absl::IsNotFound(entries.status())) return absl::OkStatus();
      const absl::MutexLock lock(&mutex);
      if (refusals != nullptr && fs::IsRefusedRead(entries.status())) {
        refusals->directories.push_back(path);
        refusals->first.Update(entries.status());
        return absl::OkStatus();
      }
      SKEP_RETURN_IF_ERROR(entries.status());
      if (level == target.partition_levels) survey[names[i]] = SurveyDirectory(*entries);
      for (const fs::DirEntry& entry : *entries) {
        if (table::IsPartitionEntry(entry)) children.push_back(fs::JoinPath(names[i], entry.name));
      }
      return absl::OkStatus();
    };
    SKEP_RETURN_IF_ERROR(ParallelFor({threads}, names.size(), list));
  }
  return survey;
}

absl::StatusOr<TableSurvey> SurveyPartitions(fs::FileSystem& fs,
                                             const std::string& location,
                                             const std::set<std::string>& partitions,
                                             const std::function<bool()>& stop) {
  TableSurvey survey;
  for (const std::string& partition : partitions) {
    if (stop()) return absl::CancelledError("the survey was interrupted");
    SKEP_ASSIGN_OR_RETURN(const auto entries,
                          partition.empty()
                              ? fs.List(location)
                              : fs::ListOrEmpty(fs, PartitionDirectory(location, partition)));
    survey[partition] = SurveyDirectory(entries);
  }
  return survey;
}

acid::Listing AllDirectories(const TableSurvey& survey) {
  acid::Listing all;
  for (const auto& [partition, found] : survey)
    all.dirs.insert(all.dirs.end(), found.listing.dirs.begin(), found.listing.dirs.end());
  return all;
}

std::vector<ForeignDirectory> FindSuspects(const state::State& state,
                                           const TableRow& table,
                                           const absl::StatusOr<TableSurvey>& survey) {
  std::vector<ForeignDirectory> suspects;
  if (!survey.ok()) return suspects;
  for (const auto& [partition, found] : *survey)
    std::ranges::move(FindByWriteId(state, table, partition, found.listing),
                      std::back_inserter(suspects));
  return suspects;
}

absl::StatusOr<std::vector<ForeignDirectory>> FindForeignDirectories(
    fs::FileSystem& fs,
    const state::SweepTarget& target,
    const TableSurvey& survey,
    const state::TableView& view,
    std::vector<ForeignDirectory> suspects) {
  SKEP_RETURN_IF_ERROR(Confirm(fs, view.table, suspects));
  const TxnId highest_txn = target.suspended_at.value_or(TxnId(view.txns.ids->high));
  for (const auto& [partition, found] : survey) {
    std::ranges::move(FindByTransaction(fs, view, highest_txn, partition, found.listing),
                      std::back_inserter(suspects));
  }
  return suspects;
}

Condition JudgeSurvey(fs::FileSystem& fs,
                      const state::SweepTarget& target,
                      const absl::StatusOr<TableSurvey>& survey,
                      const state::TableView& view,
                      std::vector<ForeignDirectory> suspects) {
  if (!survey.ok()) return ConditionAfter(survey.status(), target);
  if (SeemsUnmounted(*survey, view)) {
    return {
        Condition::Kind::kDirectoryMissing,
        table::MalformedError(target.location,
                              "is empty, although writes to the table have committed; mount it, or "
                              "if the table has no rows, create the empty file _empty in it")};
  }
  const auto foreign = FindForeignDirectories(fs, target, *survey, view, std::move(suspects));
  if (!foreign.ok()) return ConditionAfter(foreign.status(), target);
  if (foreign->empty()) return {};
  const auto id_of = [](const ForeignDirectory& dir) { return dir.name.max_write_id; };
  const ForeignDirectory& newest = *std::ranges::max_element(*foreign, {}, id_of);
  return {Condition::Kind::kAheadOfStore,
          table::AheadOfStore(view.table, newest.partition, newest.name.name, newest.why)};
}

}  // namespace skep::duties
