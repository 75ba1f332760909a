#pragma once

// Names and patterns as Hive's clients write them.

#include <string>
#include <vector>

#include "storage/model/names.h"

#include "proto/skep/v1/table.pb.h"

namespace skep::thrift {

using Text = const std::string&;
using Strings = std::vector<std::string>;

// In lower case, and without the "@catalog#" that Hive's client puts before it.
std::string DatabaseName(Text given);
v1::TableName NameOf(Text database, Text table);
v1::TableName NameOf(const TableName& name);
// As the catalog spells it, if it is valid.
std::string PartitionName(Text given);
// A pattern has "*" or ".*" for any text, "." for any character and "|" between alternatives.
bool MatchesPattern(Text name, Text pattern);

}  // namespace skep::thrift
