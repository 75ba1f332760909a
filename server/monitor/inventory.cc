#include "server/monitor/inventory.h"

#include <algorithm>
#include <utility>

#include "server/duties/blocking_call.h"
#include "server/state/trash/trash.h"
#include "storage/base/status_macros.h"

namespace skep::monitor {
namespace {

constexpr size_t kPartitionsPerCommand = 250;

std::vector<PartitionNeed> NeedsAfter(const state::State& state,
                                      TableId table,
                                      const std::string& after,
                                      const duties::InitiatorRules& rules,
                                      Timestamp now) {
  const absl::StatusOr<state::TableView> view = state.catalog().View(table);
  if (!view.ok()) return {};
  const TableName& name = view->table.name;
  std::vector<std::string> partitions(1);
  if (!view->table.schema.partition_columns.empty()) {
    partitions = state.catalog()
                     .Partitions(name, after, kPartitionsPerCommand)
                     .value_or(std::vector<std::string>());
  }
  const duties::NeedEstimator estimator(state, *view, rules);
  return Transformed(partitions, [&](const std::string& partition) {
    return PartitionNeed{name, partition, estimator.Of(partition, now)};
  });
}

void AddLeader(std::vector<PartitionNeed>& leaders, const PartitionNeed& one, auto key) {
  leaders.insert(std::ranges::upper_bound(leaders, key(one), std::greater(), key), one);
  if (leaders.size() > Ranking::kLeaders) leaders.pop_back();
}

void AddToRanking(const PartitionNeed& one, Ranking& ranking) {
  if (one.need.facts.delta_count == 0) return;
  AddLeader(ranking.most_deltas, one, [](const auto& it) { return it.need.facts.delta_count; });
  if (!one.need.due) return;
  AddLeader(ranking.due, one, [](const auto& it) { return it.need.cost; });
  if (!one.need.blocked_by.empty()) return;
  ++ranking.due_count;
  ranking.rewrite_bytes += one.need.rewrite_bytes;
}

std::pair<std::vector<state::StoredTable>, Ranking> BeginRanking(const state::State& state,
                                                                 state::Now now) {
  std::vector<state::StoredTable> tables = state.trash().StoredTables();
  Ranking ranking;
  ranking.time = now.wall;
  for (const state::StoredTable& table : tables) {
    const TableRow* const row = state.catalog().FindTable(table.id);
    if (table.stage == state::StoredTable::Stage::kLive && row != nullptr &&
        IsTransactional(row->kind) && !row->files_recorded)
      ranking.unrecorded.push_back(row->name);
  }
  return {std::move(tables), std::move(ranking)};
}

}  // namespace

absl::StatusOr<Ranking> RankPartitions(duties::CommandPort& port,
                                       const duties::InitiatorRules& rules,
                                       const std::atomic<bool>& cancelled) {
  SKEP_ASSIGN_OR_RETURN(const auto listed, duties::BlockingRead(port, &BeginRanking));
  Ranking ranking = listed.second;
  for (const state::StoredTable& table : listed.first) {
    bool has_more = table.stage == state::StoredTable::Stage::kLive && table.recorded.files > 0;
    for (std::string after; has_more;) {
      if (cancelled) return absl::CancelledError();
      const auto read = [id = table.id, after, rules](const state::State& state, state::Now now) {
        return NeedsAfter(state, id, after, rules, now.wall);
      };
      SKEP_ASSIGN_OR_RETURN(const auto needs, duties::BlockingRead(port, read));
      for (const PartitionNeed& one : needs) AddToRanking(one, ranking);
      has_more = needs.size() == kPartitionsPerCommand;
      if (has_more) after = needs.back().partition;
    }
  }
  return ranking;
}

}  // namespace skep::monitor
