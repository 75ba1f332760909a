#include "storage/model/history/version.h"

#include <algorithm>

namespace skep {

std::string_view VersionOpName(VersionOp op) {
  constexpr std::string_view kNames[] = {"WRITE",
                                         "INSERT",
                                         "UPDATE",
                                         "DELETE",
                                         "OVERWRITE",
                                         "DROP PARTITION",
                                         "ROLLBACK",
                                         "RESTORE",
                                         "ACCEPT FILES",
                                         "REPLICATE"};
  return kNames[static_cast<size_t>(op)];
}

RowCounts& RowCounts::operator+=(const RowCounts& more) {
  const auto sum = [](std::optional<int64_t> a, std::optional<int64_t> b) {
    return a && b ? std::optional(*a + *b) : std::nullopt;
  };
  return *this = {sum(added, more.added), sum(removed, more.removed)};
}

void UndoVersion(const CommittedVersion& version, ValidIds& ids) {
  ids.CutAt(std::min(ids.high, version.high));
  for (const auto& [first, last] : version.write_ids.intervals()) {
    for (int64_t id = first; id <= std::min(last, ids.high); ++id) {
      if (ids.IsValid(id)) ids.open.insert(std::ranges::lower_bound(ids.open, id), id);
    }
  }
}

}  // namespace skep
