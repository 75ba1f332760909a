#include "server/thrift/names.h"

#include <fnmatch.h>

#include <algorithm>

#include <absl/strings/str_replace.h>

#include "storage/base/text.h"

namespace skep::thrift {

std::string DatabaseName(Text given) {
  return AsciiLower(given.starts_with('@') ? given.substr(given.find('#') + 1) : given);
}

v1::TableName NameOf(Text database, Text table) {
  v1::TableName name;
  name.set_database(DatabaseName(database));
  name.set_table(table);
  return name;
}

v1::TableName NameOf(const TableName& name) { return NameOf(name.database, name.table); }

std::string PartitionName(Text given) {
  const absl::StatusOr<PartitionSpec> spec = ParsePartition(given);
  return spec.ok() ? FormatPartition(*spec) : given;
}

bool MatchesPattern(Text name, Text pattern) {
  const std::string globs = absl::StrReplaceAll(AsciiLower(pattern), {{".*", "*"}, {".", "?"}});
  return globs.empty() || std::ranges::any_of(SplitText(globs, '|'), [&](std::string_view glob) {
           return ::fnmatch(std::string(TrimBlanks(glob)).c_str(), name.c_str(), 0) == 0;
         });
}

}  // namespace skep::thrift
