#include "storage/model/replica_source.h"

#include <vector>

#include <fmt/format.h>

#include "storage/base/text.h"

namespace skep {

std::string ReplicaSource::ToString() const {
  return fmt::format("{}/{}/{}", static_cast<int64_t>(store), table.value(), txn.value());
}

std::optional<ReplicaSource> ReplicaSource::Parse(std::string_view text) {
  std::vector<int64_t> numbers;
  for (const std::string_view part : SplitText(text, '/')) {
    const std::optional<int64_t> number = ParseInt64(part);
    if (!number) return std::nullopt;
    numbers.push_back(*number);
  }
  if (numbers.size() != 3) return std::nullopt;
  return ReplicaSource{static_cast<uint64_t>(numbers[0]), TableId(numbers[1]), TxnId(numbers[2])};
}

std::string AdviceOnReplicas(const std::vector<std::string>& endpoints) {
  if (endpoints.empty()) return "";
  return "the replica at " + Printable(JoinText(endpoints, " or ")) +
         " may have the last good copy of a missing or changed file; copy it back from there";
}

std::optional<ReplicaSource> SourceOfReplica(const TableRow& table) {
  if (table.kind == TableKind::kExternal || table.properties.empty()) return std::nullopt;
  const auto found = table.properties.find(kReplicaProperty);
  return found == table.properties.end() ? std::nullopt : ReplicaSource::Parse(found->second);
}

}  // namespace skep
