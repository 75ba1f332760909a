#pragma once

#include <optional>

#include <absl/status/status.h>

#include "storage/model/ids.h"
#include "storage/model/rows.h"

namespace skep::state {

// Whether a table can be used, and why not. A table that cannot is called suspended.
struct TableCondition {
  enum class Kind {
    kInService,
    kDamaged,           // it is in service, except for some partitions
    kUnchecked,         // its directories have not been compared with the store since the start
    kDirectoryMissing,  // nor can they be, because they are missing or may not be read
    kRootMissing,       // its warehouse root is not recognized
    kMoving,
    kAheadOfStore,
    kLinked,  // a symbolic link leads into another table
  };

  bool is_suspended() const { return kind != Kind::kInService && kind != Kind::kDamaged; }
  // Whether a call should begin the table's check, and wait for it.
  bool awaits_check() const { return kind == Kind::kUnchecked || kind == Kind::kDirectoryMissing; }
  // Whether an operator should see to it.
  bool needs_attention() const { return !cause.ok(); }
  // What a call on the table gets. OK unless it is suspended.
  absl::Status Refusal(const TableRow& table) const;

  Kind kind = Kind::kInService;
  absl::Status cause = {};  // for kUnchecked, why the last check failed, if it did
  // While a large table is unchecked: whether a partition may be used once it has been listed.
  bool reads_by_partition = false;
  bool writes_by_partition = false;
};

// The table, if `status` is the refusal of one that awaits its check.
std::optional<TableId> UncheckedTableOf(const absl::Status& status);

}  // namespace skep::state
