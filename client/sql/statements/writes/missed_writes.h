#pragma once

#include <vector>

#include "client/sql/statements/context.h"

namespace skep::sql {

// For a statement that has `locks`. The snapshot of a block may be older than writes that the
// statement must see. If they would change what it does, the commit conflicts.
absl::Status CheckMissedWrites(Context& context,
                               const DataStatement& statement,
                               const std::vector<client::LockTarget>& locks);

}  // namespace skep::sql
