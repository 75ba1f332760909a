#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/monitor/overview.h"
#include "server/state/trash/space_commands.h"

namespace skep::monitor {

// One table at one moment, with a bounded part of its partitions.
struct TableDetails {
  TableRow table;
  std::optional<state::StoredTable> stored = {};  // unset unless it is transactional
  std::vector<FileRecord> partitions = {};
  bool has_more = false;
  std::vector<CompactionRow> compactions = {};  // newest first
  std::vector<CommittedVersion> versions = {};
};

// Takes the partitions in descending order, from behind `after`. Errors: NOT_FOUND.
absl::StatusOr<TableDetails> ReadTableDetails(const state::State& state,
                                              state::Now now,
                                              const std::string& name,
                                              const std::string& after);

// A complete HTML document.
std::string TablePage(TableDetails details, int64_t trash_bytes, const Overview& overview);

// The form that finds tables of any kind, and the first ones whose names contain `text`.
std::string TableSearch(const state::State& state, const std::string& text);

}  // namespace skep::monitor
