#include "storage/compact/input_choice.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "storage/acid/markers.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/compact/upgrade.h"
#include "storage/model/errors.h"
#include "storage/model/hive/compaction_properties.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/table/inspect/faulty_indexes.h"
#include "storage/table/inspect/field_spelling.h"
#include "storage/table/source_errors.h"

namespace skep::compact {
namespace {

// Why a partition with nothing to merge must be rewritten for other readers. Empty: it need not.
absl::StatusOr<std::string> WhyRepair(fs::FileSystem& fs,
                                      const CompactionRequest& request,
                                      const acid::Selection& selection) {
  table::FieldSpelling spelling(fs, request.columns, request.format, request.properties);
  SKEP_RETURN_IF_ERROR(spelling.AddDirectory(request.directory, selection, request.kind));
  if (const auto& first = spelling.first_misspelled())
    return Printable(first->path) + " spells struct fields differently from the table";
  if (request.format != FileFormat::kOrc) return "";
  SKEP_ASSIGN_OR_RETURN(const auto faulty,
                        table::FindFaultyIndexes(fs, request.directory, InputNames(selection)));
  return faulty.empty() ? "" : table::DescribeFaultyIndex(faulty.front());
}

// Removes the deltas that a minor compaction is asked to leave alone, if it can merge the others.
void LeaveOlderDeltas(const CompactionRequest& request,
                      const acid::Listing& listing,
                      const WriteIdSnapshot& view,
                      const PlanOptions& options,
                      acid::Selection& selection) {
  const std::optional<int64_t> after =
      ParseInt64(PropertyIgnoreCase(request.properties, kMergeAfterProperty));
  if (!after || request.type != CompactionType::kMinor) return;
  acid::Selection newer = selection;
  std::erase_if(newer.deltas,
                [&](const acid::AcidDir& dir) { return dir.name.max_write_id <= *after; });
  // The output's name must not cover a delta that stays.
  if (std::ranges::any_of(
          newer.deltas, [&](const acid::AcidDir& dir) { return dir.name.min_write_id <= *after; }))
    return;
  const auto plan = MakePlan(request.type, request.txn, listing, newer, view, options);
  if (plan.ok() && plan->type == request.type && plan->outcome == PlanOutcome::kMerge)
    selection = std::move(newer);
}

bool IsUnfinishedForTrino(fs::FileSystem& fs,
                          const CompactionRequest& request,
                          const acid::AcidDirName& name) {
  return request.naming == OutputNaming::kTrino &&
         request.visibility.Judge(name.visibility) == acid::Visibility::Answer::kAborted &&
         fs.Stat(fs::JoinPath(request.directory, fs::JoinPath(name.name, acid::kUnfinishedFile)))
             .ok();
}

absl::StatusOr<Plan> PlanOrRepair(fs::FileSystem& fs,
                                  const CompactionRequest& request,
                                  const acid::Listing& listing,
                                  const WriteIdSnapshot& view,
                                  PlanOptions options,
                                  const acid::Selection& selection) {
  SKEP_ASSIGN_OR_RETURN(Plan plan,
                        MakePlan(request.type, request.txn, listing, selection, view, options));
  if (plan.outcome == PlanOutcome::kMerge || request.type != CompactionType::kMajor) return plan;
  SKEP_ASSIGN_OR_RETURN(options.why_repair, WhyUpgrade(fs, request, selection));
  if (options.why_repair.empty()) {
    SKEP_ASSIGN_OR_RETURN(options.why_repair, WhyRepair(fs, request, selection));
    return MakePlan(request.type, request.txn, listing, selection, view, options);
  }
  SKEP_ASSIGN_OR_RETURN(plan,
                        MakePlan(request.type, request.txn, listing, selection, view, options));
  if (plan.outcome == PlanOutcome::kMerge) return plan;
  // To report that there is nothing to do would let the table count as upgraded.
  return MakeError(ErrorReason::kOperationNotAllowed,
                   Printable(request.directory) + " cannot be upgraded now: " + plan.because);
}

}  // namespace

absl::StatusOr<Prepared> LookAndPlan(fs::FileSystem& fs, const CompactionRequest& request) {
  Prepared prepared;
  const PlanOptions options{.naming = request.naming,
                            .in_place = request.output_directory.empty(),
                            .stale_files = request.kind == TableKind::kFullAcid &&
                                           !DroppedColumnsOf(request.properties).empty(),
                            .write_id = request.write_id};
  absl::StatusOr<acid::Listing> listed = table::ListDirectory(fs, request.directory);
  SKEP_RETURN_IF_ERROR(table::MissingIfNotFound(listed.status(), request.directory));
  acid::Listing listing = *std::move(listed);
  if (request.kind == TableKind::kInsertOnly) {  // nobody reads its originals
    listing.originals.clear();
    listing.original_dirs.clear();
  }
  std::erase_if(listing.dirs, [&](const acid::AcidDir& dir) {
    const bool own =
        options.in_place && dir.name.visibility == request.txn && !request.txn.is_none();
    if (own || IsUnfinishedForTrino(fs, request, dir.name))
      prepared.leftovers.push_back(dir.name.name);
    return own;
  });
  const WriteIdSnapshot view = request.write_ids.role == SnapshotRole::kCompactor
                                   ? request.write_ids
                                   : request.write_ids.ForCompactor();
  SKEP_ASSIGN_OR_RETURN(acid::Selection selection,
                        acid::SelectDirectories(listing, view, request.visibility));
  LeaveOlderDeltas(request, listing, view, options, selection);
  SKEP_ASSIGN_OR_RETURN(prepared.plan,
                        PlanOrRepair(fs, request, listing, view, options, selection));
  prepared.has_obsolete = !selection.obsolete.empty();
  if (prepared.plan.outcome != PlanOutcome::kMerge) return prepared;
  // With a write id, the commit decides that.
  if (request.type == CompactionType::kRebalance && request.write_id.is_none()) {
    SKEP_RETURN_IF_ERROR(
        Annotate(CheckRebalance(prepared.plan, listing, request.write_ids, request.visibility),
                 Printable(request.directory)));
  }
  prepared.inputs = InputsOf(prepared.plan.type, std::move(selection));
  for (const acid::OriginalFile& file : listing.originals) {
    if (file.size == 0 && !prepared.plan.base.empty() &&
        acid::ParseFileName(fs::BaseName(file.relative_path)).kind == acid::FileKind::kOriginal) {
      prepared.empty_originals.emplace(file.relative_path, 0);
    }
  }
  return prepared;
}

}  // namespace skep::compact
