#include "client/table/local/compact_copy.h"

#include <algorithm>
#include <random>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/compact/job.h"
#include "storage/fs/location.h"
#include "storage/fs/permissions.h"
#include "storage/model/errors.h"
#include "storage/table/inspect/schema_inference.h"
#include "storage/table/inspect/skipped_files.h"
#include "storage/table/record/missed_inputs.h"

namespace skep::client {
namespace {

absl::Status RefuseCopy(ErrorReason reason, const std::string& path, std::string_view problem) {
  return MakeError(reason, fmt::format("{} {}", Printable(path), problem), {{"path", path}});
}

// Returns the canonical path of an output that may be written.
absl::StatusOr<std::string> ResolveOutput(fs::FileSystem& fs,
                                          const std::string& table_dir,
                                          const std::string& output) {
  const bool exists = fs.Stat(output).ok();
  if (!exists) SKEP_RETURN_IF_ERROR(fs.Canonical(fs::ParentPath(output)).status());
  const Place place = fs::Locate(fs, output);
  const std::string& path = place.spelling();
  if (fs::Locate(fs, table_dir).Holds(place)) {
    return RefuseCopy(ErrorReason::kInvalidRequest,
                      output,
                      "is inside the table; give --output a directory outside it");
  }
  if (!exists) return path;
  const auto entries = fs.List(path);
  if (entries.ok() && entries->empty()) return path;
  return RefuseCopy(ErrorReason::kAlreadyExists,
                    output,
                    "already exists; give --output a new or empty directory");
}

class CompactedCopy {
 public:
  CompactedCopy(fs::FileSystem& fs, const LocalTable& local, const CompactCopyOptions& options)
      : fs_(fs), local_(local), options_(options), inference_(fs, local.directory) {}

  absl::StatusOr<std::vector<CompactedPartition>> Run() {
    SKEP_ASSIGN_OR_RETURN(const std::string output,
                          ResolveOutput(fs_, local_.directory, options_.output));
    SKEP_RETURN_IF_ERROR(ExamineTable());
    staging_ = fs::JoinPath(fs::ParentPath(output),
                            fmt::format(".skep-compact-dir-{:08x}", std::random_device()()));
    absl::Status status = options_.dry_run ? CompactPartitions() : BuildAndPublish(output);
    if (status.ok()) return std::move(results_);
    if (!options_.dry_run && !fs_.RemoveTree(staging_).ok()) {
      options_.warn("could not remove the unfinished copy " + staging_);
    }
    return status;
  }

 private:
  absl::Status ExamineTable() {
    if (!local_.write_ids.ids.open.empty()) {
      const IdSet open = IdSet::Of(local_.write_ids.ids.open);
      return RefuseCopy(
          ErrorReason::kInvalidRequest,
          local_.directory,
          fmt::format(
              "has the open write {} {}, whose rows the copy would lose; wait until none is open, "
              "or move those that will never commit from the list's OPEN field to ABORTED",
              open.Count() == 1 ? "id" : "ids",
              FormatRanges(open)));
    }
    SKEP_RETURN_IF_ERROR(local_.CheckPartitions(fs_));
    if (!local_.is_served) {
      SKEP_RETURN_IF_ERROR(
          Warn(table::FindFilesOutsidePartitions(fs_, local_.directory, local_.partitions)));
    }
    for (const std::string& partition : local_.partitions) {
      SKEP_RETURN_IF_ERROR(ExaminePartition(local_.PathOf(partition)));
    }
    if (local_.columns) {
      columns_ = *local_.columns;
      return absl::OkStatus();
    }
    SKEP_ASSIGN_OR_RETURN(const table::FileSchema schema, inference_.Infer());
    columns_ = schema.columns;
    return absl::OkStatus();
  }

  absl::Status ExaminePartition(const std::string& dir) {
    SKEP_ASSIGN_OR_RETURN(const acid::Listing listing, table::ListDirectory(fs_, dir));
    for (const acid::AcidDir& one : listing.dirs) {
      highest_write_id_ = std::max(highest_write_id_, one.name.max_write_id);
      if (local_.visibility.txns.IsVisible(one.name.visibility)) {
        highest_txn_ = std::max(highest_txn_, one.name.visibility);
      }
    }
    SKEP_ASSIGN_OR_RETURN(const acid::Selection selection,
                          acid::SelectDirectories(listing, local_.write_ids, local_.visibility));
    SKEP_RETURN_IF_ERROR(CheckCoverage(dir, selection));
    SKEP_RETURN_IF_ERROR(
        table::CheckNoInputMissed(fs_, dir, selection, local_.write_ids, local_.kind));
    SKEP_RETURN_IF_ERROR(Warn(table::FindSkippedFiles(
        fs_, dir, selection, local_.write_ids, local_.visibility, local_.kind)));
    if (local_.kind == TableKind::kInsertOnly) {
      SKEP_RETURN_IF_ERROR(table::CheckInsertOnly(fs_, dir, listing));
    }
    if (local_.columns) return options_.keep_going();
    SKEP_ASSIGN_OR_RETURN(const auto sources, table::CollectSources(fs_, dir, selection));
    inference_.Add(dir, sources);
    return options_.keep_going();
  }

  absl::Status CheckCoverage(const std::string& dir, const acid::Selection& selection) const {
    for (const acid::Judged& judged : selection.judged) {
      if (judged.verdict != acid::Verdict::kInvisible || !acid::IsAcidDirName(judged.name))
        continue;
      options_.warn(fs::JoinPath(dir, judged.name) + " is not in the copy: " + judged.because);
    }
    // A compaction leaves such a delta out as a whole.
    for (const acid::AcidDir& delta : selection.deltas) {
      if (delta.name.max_write_id <= local_.write_ids.ids.high) continue;
      return RefuseCopy(
          ErrorReason::kInvalidRequest,
          fs::JoinPath(dir, delta.name.name),
          "is only partly covered by --write-ids; give a list that includes all of it");
    }
    return absl::OkStatus();
  }

  absl::Status Warn(const absl::StatusOr<std::vector<table::UnreadFile>>& files) const {
    SKEP_RETURN_IF_ERROR(files.status());
    for (const table::UnreadFile& file : *files) options_.warn(file.ToString());
    return absl::OkStatus();
  }

  compact::CompactionRequest RequestFor(const std::string& partition) const {
    compact::CompactionRequest request;
    request.directory = local_.PathOf(partition);
    request.output_directory = PartitionDirectory(staging_, partition);
    request.naming = options_.naming;
    // No transaction exists, but a Hive 4 name needs the id of one that has committed.
    if (options_.naming == OutputNaming::kHive4) request.txn = std::max(highest_txn_, TxnId(1));
    request.write_ids = local_.write_ids;
    request.write_ids.ids.CutAt(std::min(highest_write_id_, local_.write_ids.ids.high));
    request.visibility = local_.visibility;
    request.columns = columns_;
    request.properties = local_.properties;
    request.kind = local_.kind;
    request.format = local_.format;
    request.bucketed = local_.bucketed;
    request.threads = 0;
    request.on_progress = [this](const compact::CompactionProgress&) {
      return options_.keep_going();
    };
    return request;
  }

  absl::Status CompactPartitions() {
    for (const std::string& partition : local_.partitions) {
      const compact::CompactionRequest request = RequestFor(partition);
      compact::CompactionResult result;
      if (options_.dry_run) {
        SKEP_ASSIGN_OR_RETURN(result.plan, compact::PlanCompaction(fs_, request));
        result.bytes = result.plan.bytes;
      } else {
        SKEP_RETURN_IF_ERROR(
            fs::CreateOutputDirectory(fs_, request.output_directory, {request.directory}));
        SKEP_ASSIGN_OR_RETURN(result, compact::RunCompaction(fs_, request));
      }
      results_.push_back({partition,
                          result.plan.inputs,
                          result.plan.base,
                          result.bytes,
                          result.totals.rows_written});
    }
    return absl::OkStatus();
  }

  absl::Status BuildAndPublish(const std::string& output) {
    SKEP_RETURN_IF_ERROR(fs::CreateOutputDirectory(fs_, staging_, {local_.directory}));
    // Who may read a bucket is not known.
    if (fs::IsInCloud(local_.directory))
      SKEP_RETURN_IF_ERROR(fs::RemoveModeBits(fs_, staging_, 077));
    SKEP_RETURN_IF_ERROR(CompactPartitions());
    // Removes the directory only if it is still empty; otherwise the rename reports it.
    fs_.RemoveEmptyDirectory(output).IgnoreError();
    SKEP_RETURN_IF_ERROR(fs_.RenameNoReplace(staging_, output));
    return fs_.SyncDirectory(fs::ParentPath(output));
  }

  fs::FileSystem& fs_;
  const LocalTable& local_;
  const CompactCopyOptions& options_;
  table::SchemaInference inference_;
  std::vector<Column> columns_;
  int64_t highest_write_id_ = 0;
  TxnId highest_txn_;
  std::string staging_;
  std::vector<CompactedPartition> results_;
};

}  // namespace

absl::StatusOr<std::vector<CompactedPartition>> WriteCompactedCopy(
    fs::FileSystem& fs, const LocalTable& local, const CompactCopyOptions& options) {
  return CompactedCopy(fs, local, options).Run();
}

}  // namespace skep::client
