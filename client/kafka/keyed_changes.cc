#include "client/kafka/keyed_changes.h"

#include <algorithm>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "storage/base/status_macros.h"
#include "storage/table/row_filter.h"
#include "storage/table/rows/row_keys.h"

namespace skep::kafka {
namespace {

absl::StatusOr<Changes> TakeMessages(const Changes& from, const std::vector<int64_t>& messages) {
  Changes taken;
  std::vector<int64_t> rows;
  for (const int64_t message : messages) {
    const int64_t row = from.row_of_key[message];
    taken.row_of_key.push_back(row < 0 ? -1 : std::ssize(rows));
    if (row < 0) continue;
    rows.push_back(row);
    taken.ids.push_back(from.ids[row]);
  }
  SKEP_ASSIGN_OR_RETURN(taken.keys, table::TakeRows(from.keys, messages));
  if (rows.empty()) return taken;
  SKEP_ASSIGN_OR_RETURN(taken.rows, table::TakeRows(from.rows, rows));
  return taken;
}

}  // namespace

absl::Status KeepLastOfEachKey(const std::vector<Column>& columns,
                               const std::vector<std::string>& key,
                               std::span<Changes> batches) {
  SKEP_ASSIGN_OR_RETURN(const auto encoding, table::RowKeys::Make(columns, key));
  std::unordered_set<std::string> later_keys;
  for (auto batch = batches.rbegin(); batch != batches.rend(); ++batch) {
    std::vector<std::string> keys = encoding.Encode(*batch->keys);
    std::vector<int64_t> kept;
    for (int64_t message = std::ssize(keys) - 1; message >= 0; --message) {
      if (later_keys.insert(std::move(keys[message])).second) kept.push_back(message);
    }
    std::ranges::reverse(kept);
    SKEP_ASSIGN_OR_RETURN(*batch, TakeMessages(*batch, kept));
  }
  return absl::OkStatus();
}

}  // namespace skep::kafka
