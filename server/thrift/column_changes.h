#pragma once

#include "server/thrift/caller.h"

namespace skep::thrift {

// Throws unless the table's constraints and files keep their meaning with the columns of `next`.
// Returns the properties to set with the change.
Properties CheckNewColumns(Caller& caller, const hive::CatalogTable& table, const TableRow& next);

}  // namespace skep::thrift
