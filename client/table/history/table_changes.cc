#include "client/table/history/table_changes.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "client/table/conditions.h"
#include "client/table/history/past_table.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"
#include "storage/table/record/change_planner.h"
#include "storage/table/scan_options.h"

namespace skep::client {
namespace {

constexpr char kChangeTypeColumn[] = "_change_type";
constexpr char kVersionColumn[] = "_version";
constexpr char kCommittedAtColumn[] = "_committed_at";

absl::StatusOr<bool> MayHoldChanges(const std::string& partition,
                                    const TableInfo& table,
                                    const ChangeOptions& how) {
  SKEP_ASSIGN_OR_RETURN(const auto values,
                        table::PartitionValuesOf(partition, table.schema.partition_columns));
  return PartitionMayMatch(values, how.where);
}

absl::Status PackChange(const std::string& partition,
                        const table::PlannedChange& change,
                        const ChangeOptions& how,
                        Split& empty,
                        std::vector<Split>& splits) {
  const PartitionSpec spec{{{kChangeTypeColumn, change.deletes ? "delete" : "insert"},
                            {kVersionColumn, std::to_string(change.version.number)},
                            {kCommittedAtColumn, how.time_text(change.version.time)}}};
  const std::string name = (partition.empty() ? "" : partition + "/") + FormatPartition(spec);
  SKEP_ASSIGN_OR_RETURN(const bool may_match, MayHoldChanges(name, empty.table, how));
  if (!may_match) return absl::OkStatus();
  empty.write_ids = change.write_ids;
  SplitPacker packer(*empty.past_files, empty, how.split_bytes);
  SKEP_RETURN_IF_ERROR(packer.Add(name, change.pieces));
  std::ranges::move(packer.Finish(), std::back_inserter(splits));
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Split>> PlanPartitions(PastTable& past,
                                                  const table::ChangePlanner& planner,
                                                  const TableInfo& changes,
                                                  const ChangeOptions& how) {
  SKEP_ASSIGN_OR_RETURN(table::ScanOptions options, table::ScanOptionsFor(changes));
  Split empty{.table = changes, .where = how.where, .is_past = true, .past_files = past.files()};
  std::vector<Split> splits;
  for (const std::string& partition : past.version().partitions) {
    SKEP_ASSIGN_OR_RETURN(const bool may_match,
                          MayHoldChanges(partition, past.version().table, how));
    if (!may_match) continue;
    SKEP_ASSIGN_OR_RETURN(const table::PastDirectories directories, past.DirectoriesOf(partition));
    const auto open = [&](const WriteIdSnapshot& ids, std::optional<acid::Selection> selection) {
      options.selection = std::move(selection);
      return past.OpenScan(directories, ids, options);
    };
    SKEP_ASSIGN_OR_RETURN(const auto planned, planner.Plan(*past.files(), directories, open));
    for (const table::PlannedChange& change : planned)
      SKEP_RETURN_IF_ERROR(PackChange(partition, change, how, empty, splits));
  }
  // The versions that read the same rows follow each other, so that they can share them.
  std::ranges::stable_sort(splits, {}, [](const Split& split) {
    const table::ScanPiece& first = split.partitions[0].pieces[0];
    return std::pair<std::string_view, int64_t>(first.file.path,
                                                first.rows ? first.rows->begin : 0);
  });
  return splits;
}

}  // namespace

absl::StatusOr<TableInfo> DescribeChanges(TransactionCore& core,
                                          const TableName& name,
                                          VersionRange range) {
  PastVersion last;
  const auto breaks = [&](int64_t number) -> absl::StatusOr<std::vector<std::string>> {
    SKEP_ASSIGN_OR_RETURN(const PastVersion version, core.GetVersion(name, number));
    if (number == range.last) last = version;
    return version.breaking_changes;
  };
  SKEP_RETURN_IF_ERROR(table::CheckChangesCanBeFollowed(name, range.after, range.last, breaks));
  for (const Column& column : {Column{kChangeTypeColumn, {TypeKind::kString}},
                               Column{kVersionColumn, {TypeKind::kBigint}},
                               Column{kCommittedAtColumn, {TypeKind::kTimestamp}}}) {
    if (FindColumn(last.table.schema, column.name) != nullptr) {
      return MakeError(
          ErrorReason::kOperationNotAllowed,
          fmt::format("{} has a column `{}` of its own; compare two versions with EXCEPT ALL",
                      name.ToString(),
                      column.name));
    }
    last.table.schema.partition_columns.push_back(column);
  }
  return std::move(last.table);
}

absl::StatusOr<std::vector<Split>> PlanChanges(const std::shared_ptr<TransactionCore>& core,
                                               fs::FileSystem& fs,
                                               const TableInfo& changes,
                                               VersionRange range,
                                               const ChangeOptions& how) {
  SKEP_ASSIGN_OR_RETURN(const VersionList list,
                        core->ListVersions(changes.name, range.after + 1, range.last));
  SKEP_RETURN_IF_ERROR(list.oldest > range.after
                           ? core->GetVersion(changes.name, range.after).status()
                           : absl::OkStatus());
  SKEP_ASSIGN_OR_RETURN(PastTable past,
                        PastTable::Open(core, fs, changes.name, range.last, range.after));
  SKEP_ASSIGN_OR_RETURN(const auto planner,
                        table::ChangePlanner::Make(list.versions, past.version().write_ids));
  return PlanPartitions(past, planner, changes, how);
}

}  // namespace skep::client
