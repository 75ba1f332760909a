#include "server/state/catalog/property_checks.h"

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/known_properties.h"

namespace skep::state {
namespace {

// Files of the one kind are no files of the other: Hive would read them wrongly.
absl::Status CheckKindStays(const TableRow& table, const Properties& properties) {
  const TableKind kind = ManagedKind(table.format, properties);
  if (kind == table.kind) return absl::OkStatus();
  return MakeError(ErrorReason::kOperationNotAllowed,
                   fmt::format("{} is {}: transactional_properties would make it {} without "
                               "converting its files; create another table and copy the rows",
                               table.name.ToString(),
                               TableKindName(table.kind),
                               TableKindName(kind)),
                   {{"table", table.name.ToString()}, {"operation", "set properties"}});
}

}  // namespace

absl::Status CheckManaged(const TableName& name, const Properties& properties) {
  if (!AsciiEqualsIgnoreCase(PropertyIgnoreCase(properties, "transactional"), "false")) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorReason::kNotSupported,
      fmt::format("{} would be managed and not transactional (transactional=false), which is not "
                  "supported; omit the property or make the table external",
                  name.ToString()),
      {{"what", "managed tables that are not transactional"}});
}

absl::Status CheckPropertyChange(const TableRow& table,
                                 const Properties& set,
                                 const Properties& result) {
  if (!set.empty()) SKEP_RETURN_IF_ERROR(CheckPropertiesSize(result));
  if (table.kind == TableKind::kExternal) return absl::OkStatus();
  SKEP_RETURN_IF_ERROR(CheckManaged(table.name, result));
  SKEP_RETURN_IF_ERROR(CheckPropertyValues(set));
  return CheckKindStays(table, result);
}

}  // namespace skep::state
