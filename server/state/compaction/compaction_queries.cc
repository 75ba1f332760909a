// What operators ask about the queue.

#include "server/state/impl.h"

namespace skep::state {

std::vector<CompactionRow> Compactions::Newest(std::optional<TableId> table, size_t limit) const {
  const auto& rows = impl_->queue.rows();
  std::vector<CompactionRow> found;
  for (auto it = rows.rbegin(); it != rows.rend() && found.size() < limit; ++it) {
    const CompactionRow& row = it->second;
    if (table ? row.table == *table : row.end_time != Timestamp()) found.push_back(row);
  }
  return found;
}

std::map<std::string, WorkerInfo> Compactions::Workers(Now now) const {
  std::map<std::string, WorkerInfo> workers;
  for (const auto& [name, one] : impl_->active_workers) {
    if (one.until > now.mono) workers[name] = {one.pool, one.seen, {}};
  }
  for (const CompactionId id : impl_->queue.InState(CompactionState::kWorking)) {
    const CompactionRow& row = *impl_->queue.Find(id);
    WorkerInfo& worker = workers[row.worker];
    if (!worker.seen) worker.pool = row.pool;
    worker.claims.push_back(row);
  }
  return workers;
}

}  // namespace skep::state
