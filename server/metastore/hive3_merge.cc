#include "server/metastore/hive3_merge.h"

#include <algorithm>
#include <utility>

#include "server/metastore/directory_cleaning.h"
#include "server/metastore/merge.h"
#include "storage/base/status_macros.h"
#include "storage/table/source_errors.h"
#include "storage/table/sources.h"

namespace skep::metastore {
namespace {

// A directory that may hold aborted rows which readers would see after cleaning. Empty: none.
absl::StatusOr<std::string> FindAbortedRows(fs::FileSystem& fs,
                                            const compact::CompactionRequest& request,
                                            const compact::CompactionResult& result) {
  if (request.write_ids.ids.aborted.empty()) return "";
  SKEP_ASSIGN_OR_RETURN(const acid::Listing listing, table::ListDirectory(fs, request.directory));
  SKEP_ASSIGN_OR_RETURN(
      const acid::Selection selection,
      acid::SelectDirectories(listing, request.write_ids.ForCompactor(), request.visibility));
  for (const acid::AcidDir& dir : listing.dirs) {
    const acid::AcidDirName& name = dir.name;
    const int64_t first = name.kind == acid::DirKind::kBase ? name.max_write_id : name.min_write_id;
    const int64_t last = std::min(name.max_write_id, result.plan.highest_write_id.value());
    if (first <= last && request.write_ids.ids.RangeAborted(first, last) != RangeAnswer::kNone &&
        !dir.IsCompactedBase() && std::ranges::count(result.outputs, name.name) == 0 &&
        std::ranges::count(selection.obsolete, name.name) == 0) {
      return name.name;
    }
  }
  return "";
}

absl::StatusOr<compact::CompactionResult> MergeAwayAbortedRows(fs::FileSystem& fs,
                                                               compact::CompactionRequest request) {
  while (true) {
    SKEP_ASSIGN_OR_RETURN(compact::CompactionResult result, Merge(fs, request));
    SKEP_ASSIGN_OR_RETURN(const std::string left, FindAbortedRows(fs, request, result));
    if (left.empty()) return result;
    // Only a major compaction rewrites a stream's batch that is the only delta.
    if (std::exchange(request.type, CompactionType::kMajor) == CompactionType::kMajor) {
      return table::MalformedError(fs::JoinPath(request.directory, left),
                                   "holds aborted writes that Hive's cleaner would make visible; "
                                   "request the compaction again when its writer has stopped");
    }
  }
}

}  // namespace

absl::StatusOr<compact::CompactionResult> MergeForHive3(
    const std::function<absl::Status()>& confirm_claim,
    fs::FileSystem& fs,
    const compact::CompactionRequest& request) {
  const auto confirm = [&]() -> absl::Status {
    while (true) {
      SKEP_RETURN_IF_ERROR(request.on_progress({}));
      if (absl::Status status = confirm_claim(); !absl::IsUnavailable(status)) return status;
    }
  };
  const absl::StatusOr<acid::Listing> before = table::ListDirectory(fs, request.directory);
  SKEP_RETURN_IF_ERROR(table::MissingIfNotFound(before.status(), request.directory));
  if (!request.write_ids.ids.aborted.empty()) {
    const compact::CleanRequest aborted{
        .directory = request.directory,
        .kind = request.kind,
        .aborted = compact::AbortedScope{request.write_ids, request.visibility},
        .before_removal = [&](const acid::Removal&) { return confirm(); }};
    SKEP_RETURN_IF_ERROR(CleanDirectory(fs, aborted, /*limit=*/0).status());
  }

  compact::CompactionRequest guarded = request;
  bool installing = false;
  guarded.at_step = [&](std::string_view step) {
    installing = step == compact::kStepVerified;
    if (request.at_step) request.at_step(step);
  };
  guarded.on_progress = [&](const compact::CompactionProgress& progress) {
    return std::exchange(installing, false) ? confirm() : request.on_progress(progress);
  };
  SKEP_ASSIGN_OR_RETURN(compact::CompactionResult result, MergeAwayAbortedRows(fs, guarded));
  // Only cleaning makes the metastore forget aborted writes, so it follows also if there was
  // nothing to merge. But an empty directory may be a warehouse that is not mounted.
  compact::Plan& plan = result.plan;
  if (plan.outcome == compact::PlanOutcome::kNothing && plan.highest_write_id.value() > 0 &&
      !before->dirs.empty()) {
    plan.outcome = compact::PlanOutcome::kCleanOnly;
  }
  plan.held_back = false;  // waiting for an open write must not count as a failure
  return result;
}

}  // namespace skep::metastore
