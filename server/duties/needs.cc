#include "server/duties/needs.h"

#include <algorithm>

#include "server/duties/table_facts.h"
#include "server/state/compaction/compactions.h"
#include "server/state/files/files.h"
#include "storage/fs/location.h"

namespace skep::duties {
namespace {

struct DirectoriesOnRecord {
  acid::Listing listing;
  compact::Sizes sizes;  // also of those that are replaced
};

DirectoriesOnRecord DirectoriesOf(const RecordedFiles& files, const WriteIdSnapshot& write_ids) {
  DirectoriesOnRecord found;
  std::vector<acid::AcidDir>& dirs = found.listing.dirs;
  for (const auto& [path, file] : files) {
    const std::string_view top = std::string_view(path).substr(0, path.find('/'));
    if (dirs.empty() || dirs.back().name.name != top) {
      std::optional<acid::AcidDirName> name = acid::ParseDirName(top).value_or(std::nullopt);
      if (!name) {
        found.sizes.originals += file.size;
        continue;
      }
      // A recorded base whose write id was aborted can only be a compaction's.
      const bool compacted = write_ids.IsAborted(WriteId(name->max_write_id));
      dirs.push_back({*std::move(name), compacted ? "compacted" : "", {}});
    }
    if (!path.ends_with('/')) found.sizes.directories[dirs.back().name.name] += file.size;
  }
  return found;
}

// A file's checksum is taken when it is written, and again by each scrub.
std::chrono::milliseconds AgeOf(const acid::AcidDir& dir,
                                const RecordedFiles& files,
                                Timestamp now) {
  return std::chrono::abs(now -
                          std::prev(files.lower_bound(dir.name.name + "0"))->second.checked_at);
}

}  // namespace

NeedEstimator::NeedEstimator(const state::State& state,
                             const state::TableView& view,
                             InitiatorRules rules)
    : state_(state),
      view_(view),
      rules_(rules),
      visibility_(VisibilityOf(view.table, view.txns)),
      damaged_(state.files().DamagedPartitions(view.table.id)),
      thresholds_(compact::ThresholdsOf(view.table.properties, rules_.thresholds)
                      .value_or(rules_.thresholds)) {}

Need NeedEstimator::Of(const std::string& partition, Timestamp now) const {
  const TableRow& table = view_.table;
  const RecordedFiles& files = state_.files().FilesOf(table.id, partition);
  const DirectoriesOnRecord found = DirectoriesOf(files, view_.write_ids);
  const auto select = [&](const WriteIdSnapshot& ids) {
    return acid::SelectDirectories(found.listing, ids, visibility_).value_or(acid::Selection());
  };
  acid::Selection selection = select(view_.write_ids);
  Need need{.facts = compact::FactsOf(selection, found.sizes)};
  need.cost = ReaderCost(need.facts, view_.reads);
  if (need.cost == 0) return need;
  if (!view_.write_ids.ids.open.empty()) selection = select(view_.write_ids.ForCompactor());

  // NamingAt may ask the storage.
  const bool renames = view_.naming == OutputNaming::kTrino && !fs::IsInCloud(table.location);
  const OutputNaming naming = renames ? OutputNaming::kHive3 : view_.naming;
  const auto cost_facts = [&] {
    compact::CostFacts cost{.groups = compact::GroupDeltas(selection, found.sizes),
                            .quiet_for = AgeOf(selection.deltas.back(), files, now),
                            .naming = naming};
    if (selection.base) cost.base_age = AgeOf(*selection.base, files, now);
    return cost;
  };
  Outlook outlook{.facts = compact::FactsOf(selection, found.sizes), .thresholds = thresholds_};
  ApplyPolicy(table.properties, rules_, now, cost_facts, &outlook);
  need.due = outlook.decision.type;
  need.delta_threshold = outlook.thresholds.delta_num;

  const std::vector<CompactionRow> rows =
      state_.compactions().List({.table = table.name, .partition = partition, .limit = INT32_MAX});
  for (const CompactionRow& row : rows) {
    if (row.state != CompactionState::kInitiated && row.state != CompactionState::kWorking)
      continue;
    need.under_way = row.id;
    need.due = row.type == CompactionType::kMinor ? row.type : CompactionType::kMajor;
  }
  if (!need.due) return need;
  if (const auto obstacle =
          FindObstacle(table, partition, rows, rules_, now, damaged_, view_.database);
      obstacle && need.under_way.is_none())
    need.blocked_by = obstacle->reason;
  const bool has_deletes = std::ranges::any_of(selection.deltas, [](const acid::AcidDir& delta) {
    return delta.name.kind == acid::DirKind::kDeleteDelta;
  });
  const bool major =
      need.due == CompactionType::kMajor || compact::MinorRunsAsMajor(naming, has_deletes);
  need.rewrite_bytes = outlook.facts.delta_bytes + (major ? outlook.facts.base_bytes : 0);
  return need;
}

}  // namespace skep::duties
