#pragma once

#include <vector>

#include "server/thrift/caller.h"

namespace skep::thrift {

// Throws unless the table's files keep their meaning with these columns. Hive's protocol sends only
// the new list, so a column that has an unknown name and the place of a missing one counts as
// renamed. Returns the properties to set with the change.
Properties CheckNewColumns(Caller& caller,
                           const hive::CatalogTable& table,
                           const std::vector<Column>& columns);

}  // namespace skep::thrift
