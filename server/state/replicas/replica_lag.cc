// How far replicas may be behind. A round that finds no change commits nothing, so each one is
// noted under the names that it was given, which for a whole database is one write.

#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "server/state/impl.h"
#include "storage/model/replica_source.h"

namespace skep::state {
namespace {

std::string ReplicaRoundName(uint64_t store, const TableName& name) {
  return fmt::format("{:016x}.{}.{}", store, name.database, name.table);
}

}  // namespace

void Replicas::NoteReplicaRound(uint64_t store, const TableName& name, Timestamp time, Unit& unit) {
  impl_->attachments.Set(kReplicaRoundKey, ReplicaRoundName(store, name), time, unit);
}

std::vector<ReplicaLag> Replicas::ReplicaLags(Timestamp now) const {
  const Impl& s = *impl_;
  std::vector<ReplicaLag> lags;
  for (const auto& [name, id] : s.registry.names()) {
    const TableRow& table = *s.registry.Find(id);
    const std::optional<ReplicaSource> source = SourceOfReplica(table);
    if (!source || !IsTransactional(table.kind)) continue;
    const std::optional<Timestamp> round = std::max(
        s.attachments.Get(kReplicaRoundKey, ReplicaRoundName(source->store, name)),
        s.attachments.Get(kReplicaRoundKey, ReplicaRoundName(source->store, {name.database, ""})));
    // Release 0.4.0 notes no rounds, which leaves the time of the last change.
    const Timestamp current =
        round ? *round : s.history.OldestTime(id, Timestamp::max(), table.create_time);
    lags.push_back({name, now - std::min(current, now)});
  }
  return lags;
}

}  // namespace skep::state
