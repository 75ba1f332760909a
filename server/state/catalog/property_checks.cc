#include "server/state/catalog/property_checks.h"

#include <fmt/format.h>

#include "server/state/catalog/definition_change.h"
#include "server/state/errors.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/clustering.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/properties/held_properties.h"
#include "storage/model/properties/known_properties.h"
#include "storage/model/properties/ownership.h"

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

// In Hive these properties convert a table, and so decide whether DROP TABLE deletes its files.
absl::Status CheckExternalStays(const TableRow& table, const Properties& set) {
  if (table.kind == TableKind::kExternal && IsTrue(set, "transactional") &&
      !IsTrue(table.properties, "transactional")) {
    return TableMayNot(table.name,
                       "set transactional on",
                       "it is external; to convert it in place, set 'EXTERNAL'='FALSE' in the same "
                       "ALTER TABLE of `skepctl sql`");
  }
  const std::string value = PropertyIgnoreCase(set, "EXTERNAL");
  if (value.empty() || value == PropertyIgnoreCase(table.properties, "EXTERNAL") ||
      AsciiEqualsIgnoreCase(value, "true") == (table.kind == TableKind::kExternal)) {
    return absl::OkStatus();
  }
  if (table.kind == TableKind::kExternal) {
    return TableMayNot(table.name,
                       "set EXTERNAL on",
                       "a managed table is transactional; to convert it in place, set "
                       "'transactional'='true' in the same ALTER TABLE of `skepctl sql`");
  }
  return TableMayNot(
      table.name,
      "set EXTERNAL on",
      fmt::format("it is {}, and stays so; copy the rows to a table of the other kind",
                  TableKindName(table.kind)));
}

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

// For tables of any kind. `changed` has the new properties.
absl::Status CheckMayBeSet(const TableRow& table, const TableRow& changed, const Properties& set) {
  SKEP_RETURN_IF_ERROR(CheckOwnerMayWrite(table, "set properties of"));
  if (Ownership(changed).is_replica())
    return TableMayNot(table.name, "make a replica of", "use `skepctl replicate`");
  if (!set.empty()) SKEP_RETURN_IF_ERROR(CheckPropertiesSize(changed.properties));
  return CheckExternalStays(table, set);
}

absl::Status CheckWriterOfKey(const TableRow& table,
                              const Properties& set,
                              const std::vector<std::string>& unset,
                              PropertyWriter by) {
  for (const auto& [key, value] : set)
    SKEP_RETURN_IF_ERROR(CheckPropertyWriter(table, key, &value, by));
  for (const std::string& key : unset)
    SKEP_RETURN_IF_ERROR(CheckPropertyWriter(table, key, nullptr, by));
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckNewManaged(const TableName& name, const Properties& properties) {
  if (AsciiEqualsIgnoreCase(PropertyIgnoreCase(properties, "EXTERNAL"), "true")) {
    return TableMayNot(
        name,
        "create",
        "it is managed but has EXTERNAL=TRUE; omit the property or make it external");
  }
  return CheckManaged(name, properties);
}

bool ChangesBucketHash(const TableRow& table, const Properties& properties) {
  const auto is_murmur = [](const Properties& of) {
    return PropertyIgnoreCase(of, kBucketingVersionProperty) == "2";
  };
  return table.schema.bucketing.bucketed() && is_murmur(properties) != is_murmur(table.properties);
}

absl::Status CheckLayoutHolds(const TableRow& table, const TableRow& changed) {
  if (!IsTransactional(table.kind) && ChangesBucketHash(table, changed.properties)) {
    return TableMayNot(table.name,
                       "change bucketing_version of",
                       "its files would be misread; make it NOT CLUSTERED first, or if they have "
                       "that version, create another external table over them");
  }
  // Engines rely on an order only within buckets. A table that Hive has marked as sorted may be
  // told its columns.
  const Bucketing& buckets = table.schema.bucketing;
  const bool lacks_columns =
      IsSorted(table.properties) && PropertyIgnoreCase(table.properties, kSortedByProperty).empty();
  if (!buckets.bucketed() || lacks_columns || ImpliesOrder(table.properties, changed.properties))
    return absl::OkStatus();
  return TableMayNot(
      table.name,
      "set the sort order of",
      fmt::format("files that lack it would be misread; in `skepctl sql`, ALTER TABLE {} CLUSTERED "
                  "BY ({}) SORTED BY ({}) INTO {} BUCKETS checks that there are none",
                  table.name.ToString(),
                  JoinText(buckets.columns, ", "),
                  PropertyIgnoreCase(changed.properties, kSortedByProperty),
                  buckets.count));
}

absl::Status CheckOrdersStillFit(const TableRow& table, const TableRow& changed) {
  absl::Status status = CheckOrderProperties(changed);
  return status == CheckOrderProperties(table) ? absl::OkStatus() : status;
}

absl::StatusOr<TableRow> WithProperties(const TableRow& table,
                                        const Properties& set,
                                        const std::vector<std::string>& unset,
                                        PropertyWriter by,
                                        bool buckets_checked) {
  TableRow changed = table;
  for (const std::string& key : unset) changed.properties.erase(key);
  for (const auto& [key, value] : set) changed.properties[key] = value;
  for (const auto& [key, value] : set) changed.properties.erase(HeldPropertyName(key));
  if (changed.properties == table.properties) return table;
  SKEP_RETURN_IF_ERROR(CheckMayBeSet(table, changed, set));
  SKEP_RETURN_IF_ERROR(CheckWriterOfKey(table, set, unset, by));
  if (!IsTransactional(table.kind)) return changed;
  SKEP_RETURN_IF_ERROR(CheckManaged(table.name, changed.properties));
  SKEP_RETURN_IF_ERROR(CheckPropertyValues(set));
  SKEP_RETURN_IF_ERROR(CheckKindStays(table, changed.properties));
  // Readers that trust the buckets would look for each row in another file.
  if (!buckets_checked && ChangesBucketHash(table, changed.properties)) {
    return TableMayNot(table.name,
                       "change bucketing_version of",
                       "its rows lie in the buckets of the present one, unless a check shows "
                       "otherwise; set it in a statement of its own");
  }
  return changed;
}

}  // namespace skep::state
