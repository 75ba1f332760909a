#include "storage/compact/plan.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::compact {

namespace {

constexpr char kNoWriteIdForBase[] = "a second base of one write id";

// OUT-15: deltas that stay out only because an id above the compactor's high mark is in them.
std::vector<const acid::AcidDirName*> Straddlers(const acid::Listing& listing,
                                                 const acid::Selection& selection,
                                                 int64_t high) {
  std::vector<const acid::AcidDirName*> found;
  for (const acid::AcidDir& dir : listing.dirs) {
    const acid::AcidDirName& name = dir.name;
    const bool straddles = name.kind != acid::DirKind::kBase && name.visibility.is_none() &&
                           name.min_write_id <= high && name.max_write_id > high;
    if (straddles && !std::ranges::count(selection.aborted, name.name)) found.push_back(&name);
  }
  std::ranges::sort(found, {}, [](const acid::AcidDirName* name) { return name->name; });
  return found;
}

int64_t HighestWriteId(const acid::Selection& selection,
                       const std::vector<const acid::AcidDirName*>& straddlers,
                       int64_t high) {
  int64_t highest = high;
  for (const acid::AcidDirName* name : straddlers) {
    highest = std::min(highest, name->min_write_id - 1);
  }
  if (selection.base && selection.base->name.max_write_id > highest) return high;
  // Only batches reach beyond the mark, and a batch owns every id of its range; should a listing
  // say otherwise, the name must not claim less than its inputs hold.
  for (const acid::AcidDir& delta : selection.deltas) {
    if (delta.name.max_write_id > highest) return high;
  }
  return highest;
}

// WK-8. Empty: enough.
std::string WhyNotEnough(CompactionType type, const acid::Selection& selection) {
  const size_t deltas = selection.deltas.size();
  if (type != CompactionType::kMinor) {
    if (!selection.originals.empty() || deltas + (selection.base ? 1 : 0) > 1) return {};
    return deltas == 0 && !selection.base ? "there is no data"
                                          : "there is one directory only, nothing to merge it with";
  }
  if (deltas < 2) return fmt::format("a minor compaction needs two deltas, there is {}", deltas);
  const auto deletes = std::ranges::count_if(selection.deltas, [](const acid::AcidDir& delta) {
    return delta.name.kind == acid::DirKind::kDeleteDelta;
  });
  if (deltas == 2 && deletes == 1) return "one delta and one delete delta: nothing to merge";
  return {};
}

bool HasVisibilitySuffix(const acid::AcidDir& dir) { return !dir.name.visibility.is_none(); }

bool AnyHasVisibilitySuffix(const acid::Selection& selection) {
  return (selection.base && HasVisibilitySuffix(*selection.base)) ||
         std::ranges::any_of(selection.deltas, HasVisibilitySuffix);
}

// Whether a base is worth writing although there is nothing to merge.
bool RewritesSingleInput(CompactionType type,
                         const acid::Selection& selection,
                         const WriteIdSnapshot& write_ids,
                         const PlanOptions& options) {
  if (type == CompactionType::kMinor || InputNames(selection).empty()) return false;
  if (type == CompactionType::kRebalance || !options.in_place) return true;
  if (!options.why_repair.empty()) return true;
  // With Hive 3 names, the new base would have the old one's name.
  if (options.stale_files && (options.naming != OutputNaming::kHive3 || !selection.base))
    return true;
  if (options.naming == OutputNaming::kHive3 && AnyHasVisibilitySuffix(selection)) return true;
  return std::ranges::any_of(selection.deltas, [&](const acid::AcidDir& delta) {
    return !HasVisibilitySuffix(delta) &&
           write_ids.ids.RangeAborted(delta.name.min_write_id, delta.name.max_write_id) !=
               RangeAnswer::kNone;
  });
}

// Why a minor has to run as a major. Empty: it does not.
std::string WhyMajor(OutputNaming naming, const acid::Selection& selection) {
  if (naming == OutputNaming::kHive4) return {};
  const bool merges = WhyNotEnough(CompactionType::kMinor, selection).empty();
  if (naming == OutputNaming::kTrino) {
    return merges ? "Trino would read the deltas of both an aborted and a later compaction" : "";
  }
  if (merges ? selection.base && HasVisibilitySuffix(*selection.base)
             : AnyHasVisibilitySuffix(selection)) {
    return "a minor would leave a directory whose name Hive 3 cannot read";
  }
  const auto is_other_kind = [&](const acid::AcidDir& delta) {
    return delta.name.kind != selection.deltas.front().name.kind;
  };
  if (merges && std::ranges::any_of(selection.deltas, is_other_kind)) {
    return "a delta and a delete delta with Hive 3 names cannot be installed atomically";
  }
  return {};
}

int64_t HighestInputWriteId(const acid::Selection& selection) {
  int64_t highest = selection.base ? selection.base->name.max_write_id : 0;
  for (const acid::AcidDir& delta : selection.deltas) {
    highest = std::max(highest, delta.name.max_write_id);
  }
  return highest;
}

void NameOutputs(const acid::Selection& selection, OutputNaming naming, Plan* plan) {
  const bool hive3 = naming == OutputNaming::kHive3;
  const TxnId suffix = hive3 ? TxnId() : plan->txn;
  if (plan->type != CompactionType::kMinor) {
    // Without a suffix, a higher id could be the name of an aborted overwrite's base.
    plan->base = acid::BaseDirName(
        hive3 ? WriteId(HighestInputWriteId(selection)) : plan->highest_write_id, suffix);
    return;
  }
  // OUT-1, OUT-2: one range for both, that of the inputs.
  int64_t min = selection.deltas.front().name.min_write_id;
  int64_t max = selection.deltas.front().name.max_write_id;
  for (const acid::AcidDir& delta : selection.deltas) {
    min = std::min(min, delta.name.min_write_id);
    max = std::max(max, delta.name.max_write_id);
  }
  const auto name = [&](acid::DirKind kind) {
    return acid::DeltaDirName(kind, WriteId(min), WriteId(max), std::nullopt, suffix);
  };
  plan->delta = name(acid::DirKind::kDelta);
  plan->delete_delta = name(acid::DirKind::kDeleteDelta);
}

absl::Status NoWriteIdForBase(const std::string& why) {
  return MakeError(ErrorReason::kNotSupported,
                   why +
                       " the new base needs a later write id, so compact again when the table's "
                       "open writes have ended and one more has committed",
                   {{"what", kNoWriteIdForBase}});
}

// A lone base with a Hive 3 name can only be replaced by the base of a later, committed write id.
absl::Status NameRepairedBase(const acid::AcidDirName& old,
                              const WriteIdSnapshot& write_ids,
                              const std::string& why_repair,
                              Plan* plan) {
  const int64_t first = std::max<int64_t>(old.max_write_id, 0) + 1;  // N-9
  for (int64_t id = first; id <= plan->highest_write_id.value(); ++id) {
    if (!write_ids.IsValid(WriteId(id))) continue;
    plan->base = acid::BaseDirName(WriteId(id), TxnId());
    return absl::OkStatus();
  }
  return NoWriteIdForBase(why_repair + "; with Hive 3 names");
}

// An obsolete or aborted directory that has the name of an output. Empty: there is none.
std::string DirectoryInTheWay(const Plan& plan, const acid::Selection& selection) {
  for (const auto* names : {&selection.obsolete, &selection.aborted}) {
    for (const std::string& name : *names) {
      if (name == plan.base || name == plan.delta || name == plan.delete_delta) return name;
    }
  }
  return {};
}

}  // namespace

absl::StatusOr<Plan> MakePlan(CompactionType type,
                              TxnId txn,
                              const acid::Listing& listing,
                              const acid::Selection& selection,
                              const WriteIdSnapshot& write_ids,
                              const PlanOptions& options) {
  if (type == CompactionType::kRebalance && options.naming != OutputNaming::kHive4 &&
      options.write_id.is_none()) {
    return MakeError(ErrorReason::kNotSupported,
                     "a rebalance changes row ids, which is only safe if its output appears when "
                     "its transaction commits, and Hive 3 names cannot do that; ask for a major "
                     "compaction, or use Hive 4 names",
                     {{"what", "rebalance compaction"}});
  }
  const std::string why_major =
      type == CompactionType::kMinor ? WhyMajor(options.naming, selection) : "";
  if (!why_major.empty()) type = CompactionType::kMajor;
  Plan plan{.type = type, .txn = txn};
  const std::vector<const acid::AcidDirName*> straddlers =
      Straddlers(listing, selection, write_ids.ids.high);
  for (const acid::AcidDirName* name : straddlers) plan.left_out.push_back(name->name);
  plan.highest_write_id = WriteId(HighestWriteId(selection, straddlers, write_ids.ids.high));
  // A list that shows everything has no id to name a base by.
  if (write_ids.ids.high == INT64_MAX)
    plan.highest_write_id = WriteId(HighestInputWriteId(selection));

  plan.because = WhyNotEnough(type, selection);
  if (!plan.because.empty() && !RewritesSingleInput(type, selection, write_ids, options)) {
    if (!selection.obsolete.empty() || !selection.aborted.empty()) {
      plan.outcome = PlanOutcome::kCleanOnly;
      plan.because += fmt::format("; {} obsolete and {} aborted directories wait for cleaning",
                                  selection.obsolete.size(),
                                  selection.aborted.size());
    }
    plan.held_back = std::ranges::any_of(listing.dirs, [&](const acid::AcidDir& dir) {
      return dir.name.min_write_id > 0 && dir.name.min_write_id - 1 > write_ids.ids.high;
    });
    if (plan.held_back) {
      plan.because += fmt::format(
          "; later writes cannot be compacted while write id {} is open (SHOW TRANSACTIONS lists "
          "its writer)",
          write_ids.ids.high + 1);
    }
    return plan;
  }
  NameOutputs(selection, options.naming, &plan);
  if (!options.write_id.is_none()) {
    plan.highest_write_id = options.write_id;
    plan.base = acid::BaseDirName(options.write_id);
  }
  if (!options.why_repair.empty() && options.naming == OutputNaming::kHive3 && selection.base &&
      selection.deltas.empty() && !HasVisibilitySuffix(*selection.base)) {
    SKEP_RETURN_IF_ERROR(
        NameRepairedBase(selection.base->name, write_ids, options.why_repair, &plan));
  }
  // Of two bases with one write id Trino takes either, even while the cleaner removes its files.
  if (options.naming == OutputNaming::kTrino && selection.base &&
      selection.base->name.max_write_id == plan.highest_write_id.value()) {
    return NoWriteIdForBase("while Skep serves Trino,");
  }
  if (const std::string taken = DirectoryInTheWay(plan, selection);
      options.in_place && !taken.empty()) {
    plan.outcome = PlanOutcome::kCleanOnly;
    plan.because = taken + " has the output's name; compact again after it has been cleaned";
    plan.base = plan.delta = plan.delete_delta = "";
    return plan;
  }
  plan.outcome = PlanOutcome::kMerge;
  plan.inputs = InputNames(InputsOf(type, selection));
  plan.because =
      fmt::format("{} inputs up to write id {}", plan.inputs.size(), plan.highest_write_id.value());
  if (!why_major.empty()) plan.because += "; runs as a major because " + why_major;
  if (!options.why_repair.empty()) plan.because += "; " + options.why_repair;
  return plan;
}

bool NeedsWriteId(const absl::Status& status) {
  return MetadataOf(status)["what"] == kNoWriteIdForBase;
}

absl::Status CheckRebalance(const Plan& plan,
                            const acid::Listing& listing,
                            const WriteIdSnapshot& write_ids,
                            const acid::Visibility& visibility) {
  const int64_t highest = plan.highest_write_id.value();
  for (const acid::AcidDir& dir : listing.dirs) {
    const acid::AcidDirName& name = dir.name;
    // Inserts matter if they could have the write id that the rebalanced rows get.
    const bool conflicts =
        name.max_write_id > highest &&
        (name.kind == acid::DirKind::kDeleteDelta || name.min_write_id <= highest);
    if (!conflicts || visibility.Judge(name.visibility) == acid::Visibility::Answer::kAborted ||
        write_ids.ids.RangeAborted(name.min_write_id, name.max_write_id) == RangeAnswer::kAll) {
      continue;
    }
    return MakeError(
        ErrorReason::kOperationNotAllowed,
        fmt::format("cannot rebalance up to write id {}: {} would stay and depends on "
                    "the old row ids; try again when the table's open writes have ended",
                    highest,
                    Printable(name.name)),
        {{"path", name.name}});
  }
  return absl::OkStatus();
}

acid::Selection InputsOf(CompactionType type, acid::Selection selection) {
  if (type == CompactionType::kMinor) {
    selection.base.reset();
    selection.originals.clear();
  }
  return selection;
}

std::vector<std::string> InputNames(const acid::Selection& selection) {
  std::vector<std::string> names;
  for (const acid::OriginalFile& file : selection.originals) names.push_back(file.relative_path);
  if (selection.base) names.push_back(selection.base->name.name);
  for (const acid::AcidDir& delta : selection.deltas) names.push_back(delta.name.name);
  return names;
}

}  // namespace skep::compact
