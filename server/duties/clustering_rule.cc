#include "server/duties/clustering_rule.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "server/duties/table_facts.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/compact/sorted_share.h"
#include "storage/fs/location.h"
#include "storage/model/hive/clustering.h"
#include "storage/table/sources.h"

namespace skep::duties {
namespace {

// Of the directory with the highest write id. A time in the future is as unknown as none.
Timestamp LastWriteTo(fs::FileSystem& fs,
                      const std::string& dir,
                      const acid::Listing& listing,
                      Timestamp now) {
  if (listing.dirs.empty()) return {};
  const auto newest = std::ranges::max_element(
      listing.dirs, {}, [](const acid::AcidDir& one) { return one.name.max_write_id; });
  const Timestamp time = fs::DirectoryTime(fs, fs::JoinPath(dir, newest->name.name)).value_or(now);
  return now - std::chrono::abs(now - time);
}

}  // namespace

absl::StatusOr<Outlook> LookAtClustered(fs::FileSystem& fs,
                                        const TableRow& table,
                                        const std::string& partition,
                                        const WriteIdSnapshot& write_ids,
                                        const TxnSnapshot& txns,
                                        const InitiatorRules& rules,
                                        Timestamp now,
                                        OutputNaming naming) {
  constexpr double kMaxUnsorted = 0.1;
  const std::string dir = PartitionDirectory(table.location, partition);
  const acid::Visibility visibility = VisibilityOf(table, txns);
  SKEP_ASSIGN_OR_RETURN(
      Outlook outlook,
      LookAt(fs, dir, table.properties, write_ids, visibility, rules, now, naming));
  const std::string order = PropertyIgnoreCase(table.properties, kClusterByProperty);
  if (order.empty() || outlook.urgent || !CheckOrderProperties(table).ok()) return outlook;
  const absl::StatusOr<acid::Listing> listing = table::ListDirectory(fs, dir);
  if (!listing.ok()) return outlook;  // which says so
  SKEP_ASSIGN_OR_RETURN(const acid::Selection selection,
                        acid::SelectDirectories(*listing, write_ids, visibility));
  SKEP_ASSIGN_OR_RETURN(const double sorted, compact::SortedShare(fs, dir, selection, order));
  SKEP_ASSIGN_OR_RETURN(const compact::Sizes sizes, compact::MeasureSelection(fs, dir, selection));
  const compact::ObjectFacts facts = compact::FactsOf(selection, sizes);
  if (facts.base_bytes + facts.delta_bytes == 0 || 1 - sorted <= kMaxUnsorted) return outlook;
  const std::string unsorted =
      fmt::format("{}% of it is not sorted by {}", std::lround(100 * (1 - sorted)), order);
  const Timestamp quiet = LastWriteTo(fs, dir, *listing, now) + rules.cluster_after;
  if (quiet <= now) {
    outlook.decision = {CompactionType::kRebalance, unsorted};
    return outlook;
  }
  outlook.recheck = std::min(outlook.recheck.value_or(quiet), quiet);
  if (!outlook.decision.type) {
    outlook.decision.reason += fmt::format(
        "; {}, and it will be if nothing is written until {}", unsorted, FormatRfc3339(quiet));
  }
  return outlook;
}

}  // namespace skep::duties
