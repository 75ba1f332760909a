#pragma once

// What the text of an INSERT tells about its rows, before anything runs.

#include <optional>
#include <string>
#include <vector>

#include "client/sql/statements/context.h"

namespace skep::sql {

// Whether it is VALUES without a subquery.
bool HasOnlyConstants(const Query& query);

// The partitions that the rows go to, if VALUES or the select list has constants for them, and
// they are few. Errors are left to the statement itself.
std::optional<std::vector<std::string>> ConstantPartitionsOf(const Context& context,
                                                             const Insert& insert,
                                                             const client::TableInfo& table);

}  // namespace skep::sql
