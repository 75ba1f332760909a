#pragma once

// Whether statistics or a materialized view still match their table.

#include "client/sql/statements/context.h"
#include "storage/model/id_set.h"

namespace skep::sql {

// The version in the statement's snapshot, with its own writes.
absl::StatusOr<TableVersion> CurrentVersion(const Context& context, const client::TableInfo& table);

struct TableChange {
  enum class Kind {
    kNone,
    kInserts,  // only these, and each row still has its write id
    kOther,
  };
  Kind kind = Kind::kOther;
  IdSet new_write_ids = {};
};

// How the statement's snapshot differs from `version`. One of another table, or with other
// columns, gives kOther.
absl::StatusOr<TableChange> ChangeSince(const Context& context,
                                        const client::TableInfo& table,
                                        const TableVersion& version);

}  // namespace skep::sql
