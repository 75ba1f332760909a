#pragma once

// Which writes a table had when something was derived from it. Statistics and materialized views
// store this in table properties.

#include <string>

#include "client/sql/statements/context.h"
#include "storage/model/id_set.h"

namespace skep::sql {

// The version in the statement's snapshot, with its own writes, as JSON.
absl::StatusOr<std::string> CurrentVersion(const Context& context, const client::TableInfo& table);

struct TableChange {
  enum class Kind {
    kNone,
    kInserts,  // only these, and each row still has its write id
    kOther,
  };
  Kind kind = Kind::kOther;
  IdSet new_write_ids = {};
};

// How the statement's snapshot differs from `version`. Text that is no version of this table, with
// these columns, gives kOther.
absl::StatusOr<TableChange> ChangeSince(const Context& context,
                                        const client::TableInfo& table,
                                        const std::string& version);

}  // namespace skep::sql
