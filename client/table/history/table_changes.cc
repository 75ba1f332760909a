#include "client/table/history/table_changes.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "client/table/conditions.h"
#include "client/table/history/past_table.h"
#include "client/table/scan_options.h"
#include "storage/base/status_macros.h"
#include "storage/model/errors.h"

namespace skep::client {
namespace {

constexpr char kChangeTypeColumn[] = "_change_type";
constexpr char kVersionColumn[] = "_version";
constexpr char kCommittedAtColumn[] = "_committed_at";

class ChangePlanner {
 public:
  ChangePlanner(PastTable& past, table::ScanOptions options, Split empty, const ChangeOptions& how)
      : past_(past), options_(std::move(options)), empty_(std::move(empty)), how_(how) {}

  // They end with that of `past_`.
  absl::Status SetVersions(const std::vector<CommittedVersion>& versions) {
    WriteIdSnapshot ids = past_.version().write_ids;
    for (auto version = versions.rbegin(); version != versions.rend(); ++version) {
      if (version->op == VersionOp::kRestore || version->op == VersionOp::kReplicate) {
        return MakeError(
            ErrorReason::kNotEnoughHistory,
            fmt::format("{2} the commits that make version {0} of {1}; the oldest range of changes "
                        "that reaches past it starts at {0}",
                        version->number,
                        ids.table.ToString(),
                        version->op == VersionOp::kRestore
                            ? "a restore has lost the order of"
                            : "only the source can tell apart what a replica received together:"),
            {{"oldestVersion", std::to_string(version->number)}});
      }
      Step& step = steps_[version->write_ids.intervals().at(0).first];
      step = {*version, ids.ids.high, ids.ids.open};
      UndoVersion(*version, ids.ids);
    }
    return absl::OkStatus();
  }

  absl::Status AddPartition(const std::string& partition) {
    SKEP_ASSIGN_OR_RETURN(const bool may_match, MayMatch(partition, past_.version().table));
    if (!may_match) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(const table::PastDirectories directories, past_.DirectoriesOf(partition));
    std::map<int64_t, acid::Selection> written;  // by write id
    for (const acid::AcidDir& dir : directories.dirs()) {
      if (directories.IsOutput(dir)) continue;
      for (auto step = steps_.lower_bound(dir.name.min_write_id);
           step != steps_.upper_bound(dir.name.max_write_id);
           ++step) {
        acid::Selection& own = written[step->first];
        (dir.name.kind == acid::DirKind::kBase ? own.base.emplace() : own.deltas.emplace_back()) =
            dir;
      }
    }
    for (const auto& [write_id, own] : written)
      SKEP_RETURN_IF_ERROR(AddWrite(directories, write_id, own));
    return absl::OkStatus();
  }

  std::vector<Split> Finish() { return std::move(splits_); }

 private:
  // A version, and how its write ids differ from those of the last.
  struct Step {
    CommittedVersion version;
    int64_t high = 0;
    std::vector<int64_t> open = {};
  };

  absl::StatusOr<bool> MayMatch(const std::string& partition, const TableInfo& table) const {
    SKEP_ASSIGN_OR_RETURN(const auto values,
                          table::PartitionValuesOf(partition, table.schema.partition_columns));
    return PartitionMayMatch(values, empty_.where);
  }

  absl::Status AddWrite(const table::PastDirectories& directories,
                        int64_t write_id,
                        const acid::Selection& own) {
    const Step& step = steps_.at(write_id);
    WriteIdSnapshot after = past_.version().write_ids;
    after.ids.CutAt(step.high);
    after.ids.open = step.open;
    WriteIdSnapshot before = after;
    UndoVersion(step.version, before.ids);

    // An overwrite deletes all rows and inserts all that are left.
    table::ScanOptions options = options_;
    WriteIdSnapshot inserting = after;
    if (!own.base) {
      options.selection = own;
      inserting.ids = {.high = write_id};
      inserting.ids.aborted.AddRange(1, write_id - 1);
    }
    SKEP_ASSIGN_OR_RETURN(const auto added,
                          past_.OpenScan(directories, inserting, std::move(options)));
    SKEP_RETURN_IF_ERROR(
        Pack(directories.partition(), "insert", step.version, inserting, added->pieces()));
    const auto has_deletes = [](const auto& bucket) { return !bucket.second.deletes.empty(); };
    if (!own.base && std::ranges::none_of(added->sources(), has_deletes)) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(const auto old, past_.OpenScan(directories, before, options_));
    return Pack(directories.partition(),
                "delete",
                step.version,
                after,
                own.base ? old->pieces() : VictimsOf(*added, *old));
  }

  static std::vector<table::ScanPiece> VictimsOf(const table::Scan& write, const table::Scan& old) {
    std::vector<table::ScanPiece> pieces;
    for (const table::ScanPiece& piece : old.pieces()) {
      const auto bucket = write.sources().find(piece.file.bucket);
      if (bucket == write.sources().end()) continue;
      std::vector<table::SourceFile> hitting =
          table::RelevantDeletes({{piece.file}, bucket->second.deletes});
      if (!hitting.empty())
        pieces.emplace_back(piece).victims =
            std::make_shared<const std::vector<table::SourceFile>>(std::move(hitting));
    }
    return pieces;
  }

  absl::Status Pack(const std::string& partition,
                    const char* type,
                    const CommittedVersion& version,
                    const WriteIdSnapshot& write_ids,
                    const std::vector<table::ScanPiece>& pieces) {
    const PartitionSpec change{{{kChangeTypeColumn, type},
                                {kVersionColumn, std::to_string(version.number)},
                                {kCommittedAtColumn, how_.time_text(version.time)}}};
    const std::string name = (partition.empty() ? "" : partition + "/") + FormatPartition(change);
    SKEP_ASSIGN_OR_RETURN(const bool may_match, MayMatch(name, empty_.table));
    if (!may_match) return absl::OkStatus();
    empty_.write_ids = write_ids;
    SplitPacker packer(*past_.files(), empty_, how_.split_bytes);
    SKEP_RETURN_IF_ERROR(packer.Add(name, pieces));
    std::ranges::move(packer.Finish(), std::back_inserter(splits_));
    return absl::OkStatus();
  }

  PastTable& past_;
  const table::ScanOptions options_;
  Split empty_;
  const ChangeOptions& how_;
  std::map<int64_t, Step> steps_;  // by write id
  std::vector<Split> splits_;
};

}  // namespace

absl::StatusOr<TableInfo> DescribeChanges(TransactionCore& core,
                                          const TableName& name,
                                          VersionRange range) {
  if (range.after > range.last) {
    return MakeError(
        ErrorReason::kInvalidRequest,
        fmt::format(
            "version {} comes after {}; give the earlier one first", range.after, range.last));
  }
  SKEP_ASSIGN_OR_RETURN(const PastVersion first, core.GetVersion(name, range.after));
  SKEP_ASSIGN_OR_RETURN(PastVersion last, core.GetVersion(name, range.last));
  // The first write of the range has read the rows before it with its own columns.
  const bool has_break = first.breaking_changes.size() > last.breaking_changes.size();
  SKEP_ASSIGN_OR_RETURN(
      const PastVersion next,
      has_break ? core.GetVersion(name, std::min(range.after + 1, range.last)) : first);
  if (next.breaking_changes.size() > last.breaking_changes.size()) {
    return MakeError(
        ErrorReason::kOperationNotAllowed,
        fmt::format("the changes of {} cannot be followed from version {} to {}, because {}; ask "
                    "for those up to that version and those after it separately",
                    name.ToString(),
                    range.after,
                    range.last,
                    next.breaking_changes.front()));
  }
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
  SKEP_ASSIGN_OR_RETURN(table::ScanOptions options, ScanOptionsFor(changes));
  ChangePlanner planner(
      past,
      std::move(options),
      {.table = changes, .where = how.where, .is_past = true, .past_files = past.files()},
      how);
  SKEP_RETURN_IF_ERROR(planner.SetVersions(list.versions));
  for (const std::string& partition : past.version().partitions)
    SKEP_RETURN_IF_ERROR(planner.AddPartition(partition));
  return planner.Finish();
}

}  // namespace skep::client
