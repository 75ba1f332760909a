#pragma once

#include "server/thrift/caller.h"

namespace skep::thrift {

// Sets numFiles and totalSize from the table's directory, as Hive's metastore does; Spark chooses
// its joins by them. It covers a table in the warehouse that owns its files and has no partitions,
// and removes the numbers if the files cannot be listed within two seconds.
void MeasureFiles(Caller& caller, hive::CatalogTable& table);

}  // namespace skep::thrift
