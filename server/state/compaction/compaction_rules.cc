#include "server/state/compaction/compaction_rules.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "storage/base/text.h"
#include "storage/model/hive/compaction_properties.h"

namespace skep::state {

namespace {

enum class HistoryGroup { kNone, kSucceeded, kFailed, kRefused, kNotInitiated };

HistoryGroup GroupOf(CompactionState state) {
  switch (state) {
    case CompactionState::kSucceeded:
      return HistoryGroup::kSucceeded;
    case CompactionState::kFailed:
      return HistoryGroup::kFailed;
    case CompactionState::kNotInitiated:
      return HistoryGroup::kNotInitiated;
    case CompactionState::kRefused:
    case CompactionState::kCancelled:
      return HistoryGroup::kRefused;
    case CompactionState::kInitiated:
    case CompactionState::kWorking:
    case CompactionState::kReadyForCleaning:
      return HistoryGroup::kNone;
  }
  return HistoryGroup::kNone;
}

int64_t Kept(HistoryGroup group, const Options& options) {
  switch (group) {
    case HistoryGroup::kSucceeded:
      return options.history_succeeded;
    case HistoryGroup::kFailed:
      return std::max(options.history_failed, options.failed_threshold);
    case HistoryGroup::kNotInitiated:
      return options.history_not_initiated;
    default:
      return options.history_refused;
  }
}

}  // namespace

const CompactionRow* FindDuplicate(std::span<const CompactionRow> of_object,
                                   CompactionType type,
                                   WriteId highest_write_id) {
  for (const CompactionRow& row : of_object) {
    if (row.state == CompactionState::kInitiated || row.state == CompactionState::kWorking)
      return &row;
    const bool did_as_much = type != CompactionType::kRebalance &&
                             (row.type != CompactionType::kMinor ||
                              (row.type == type && !row.properties.contains(kMergeAfterProperty)));
    if (row.state == CompactionState::kReadyForCleaning && did_as_much &&
        row.highest_write_id >= highest_write_id) {
      return &row;
    }
  }
  return nullptr;
}

std::vector<CompactionId> HistoryToDrop(std::span<const CompactionRow> of_object,
                                        const Options& options) {
  std::vector<CompactionId> drop;
  std::map<HistoryGroup, int64_t> seen;
  for (size_t i = of_object.size(); i-- > 0;) {
    const HistoryGroup group = GroupOf(of_object[i].state);
    if (group == HistoryGroup::kNone) continue;
    if (++seen[group] > Kept(group, options)) drop.push_back(of_object[i].id);
  }
  std::reverse(drop.begin(), drop.end());
  return drop;
}

std::vector<const CompactionRow*> Outdated(std::span<const CompactionRow> of_object) {
  std::vector<const CompactionRow*> outdated;
  bool major = false;
  bool any = false;
  for (size_t i = of_object.size(); i-- > 0;) {
    const CompactionRow& row = of_object[i];
    const HistoryGroup group = GroupOf(row.state);
    if (group == HistoryGroup::kSucceeded) {
      any = true;
      major |= row.type == CompactionType::kMajor;
    } else if (group != HistoryGroup::kNone &&
               (major || (any && row.type == CompactionType::kMinor))) {
      outdated.push_back(&row);
    }
  }
  return outdated;
}

Timestamp BirthOf(const CompactionRow& row) {
  return row.start_time == Timestamp() ? row.enqueue_time : row.start_time;
}

OutputNaming NamingOf(const TableRow& table, const Options& options) {
  const std::string property = PropertyIgnoreCase(table.properties, "skep.compaction.naming");
  if (AsciiEqualsIgnoreCase(TrimBlanks(property), "hive3")) return OutputNaming::kHive3;
  const bool hive4 = AsciiEqualsIgnoreCase(TrimBlanks(property), "hive4") ||
                     options.naming == OutputNaming::kHive4;
  if (!hive4) return options.naming;
  return options.trino.outputs_are_read_early() ? OutputNaming::kTrino : OutputNaming::kHive4;
}

std::string CanonicalPool(std::string_view pool) {
  std::string name = AsciiLower(TrimBlanks(pool));
  return name == "default" ? "" : name;
}

bool PoolMayClaim(const std::string& pool,
                  const CompactionRow& row,
                  const Options& options,
                  Timestamp now) {
  return pool == row.pool || (pool.empty() && now - row.enqueue_time >= options.pool_timeout);
}

bool CleaningWasGivenUp(const CompactionRow& row) {
  return row.state == CompactionState::kFailed && !row.published_seq.is_none();
}

std::vector<CompactionId> SelectReady(std::span<const CompactionRow> ready, Timestamp now) {
  std::map<std::pair<TableId, std::string>, const CompactionRow*> first;
  for (const CompactionRow& row : ready) {
    const CompactionRow*& lowest = first[{row.table, row.partition}];
    if (lowest == nullptr || row.highest_write_id < lowest->highest_write_id) lowest = &row;
  }
  std::vector<CompactionId> ids;
  for (const auto& [object, row] : first) {
    if (row->next_clean_time <= now) ids.push_back(row->id);
  }
  std::sort(ids.begin(), ids.end());
  return ids;
}

}  // namespace skep::state
