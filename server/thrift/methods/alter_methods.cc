#include "server/thrift/methods/alter_methods.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "proto/hive/attachments.h"
#include "proto/hive/s3a_scheme.h"
#include "proto/wire/catalog_wire.h"
#include "proto/wire/table_wire.h"
#include "server/state/locations/locations.h"
#include "server/thrift/column_changes.h"
#include "server/thrift/directories.h"
#include "server/thrift/table_partitions.h"
#include "server/thrift/table_sizes.h"
#include "server/thrift/views/view_builds.h"
#include "storage/base/log.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/hive/column_matching.h"
#include "storage/model/hive/hive_view.h"
#include "storage/model/hive/matching_properties.h"
#include "storage/model/hive/storage_properties.h"
#include "storage/model/numbered_location.h"
#include "storage/model/place.h"
#include "storage/model/properties/known_properties.h"

namespace skep::thrift {
namespace {

template <class Set, class Unset>
void AddPropertyChanges(const Properties& current,
                        const Properties& wanted,
                        Set& set,
                        Unset& unset) {
  for (const auto& [key, value] : wanted) {
    const auto found = current.find(key);
    if (!IsInternalProperty(key) && (found == current.end() || found->second != value))
      set[key] = value;
  }
  for (const auto& [key, value] : current) {
    if (!IsInternalProperty(key) && !wanted.contains(key)) *unset.Add() = key;
  }
}

v1::UpdateTableRequest RequestToUpdate(const TableRow& current, const hive::CatalogTable& wanted) {
  v1::UpdateTableRequest request;
  *request.mutable_name() = NameOf(current.name);
  AddPropertyChanges(current.properties,
                     wanted.row.properties,
                     *request.mutable_set_properties(),
                     *request.mutable_unset_properties());
  wire::ToProto({wanted.attachment()}, request.mutable_attachments());
  return request;
}

// Iceberg commits this way if it takes no lock, and recognizes the message.
void CheckExpectedParameter(const hive::CatalogTable& table, const Properties& context) {
  const std::string key = PropertyIgnoreCase(context, "expected_parameter_key");
  if (key.empty()) return;
  if (IsTransactional(table.row.kind))
    Unsupported("compare a parameter of a transactional table", "lock the table");
  const std::string value = hive::FromCatalog(table).parameters[key];
  const std::string expected = PropertyIgnoreCase(context, "expected_parameter_value");
  if (value == expected) return;
  Throw<hive::MetaException>(
      fmt::format("The table has been modified. The parameter value for key '{}' is '{}'. The "
                  "expected was value was '{}'",
                  key,
                  value,
                  expected));
}

// Whether Hive's SET TBLPROPERTIES has changed the parameter.
bool WasSet(const Properties& context, std::string_view key) {
  const std::string keys = PropertyIgnoreCase(context, "set_properties");
  return std::ranges::count(SplitText(keys, '\''), key) > 0;
}

// Outside the warehouse, an external table can be given another scheme.
bool IsSameLocation(const Environment& environment, Text given, const TableRow& table) {
  const std::string location = fs::NormalizeExternalLocation(given).value_or(given);
  if (given.empty() || location == table.location) return true;
  return location == hive::AsS3a(table.location) &&
         (IsTransactional(table.kind) || IsInWarehouse(environment, table.location));
}

// A client may send back a table that it read before a rename moved the directory.
bool IsFormerLocation(Caller& caller, Text given) {
  const std::string location =
      WithSchemeOfRoot(caller.environment().roots, fs::NormalizeLocation(given).value_or(""));
  return IsInWarehouse(caller.environment(), location) &&
         caller.Read(
             [&](const state::State& state) { return state.locations().IsRetired(location); }) &&
         absl::IsNotFound(caller.environment().fs.Stat(location).status());
}

// Moves the change of the column matching to a request of its own, for which the files are checked.
v1::UpdateTableRequest TakeMatchingUpdate(v1::UpdateTableRequest& update) {
  v1::UpdateTableRequest matching;
  *matching.mutable_name() = update.name();
  for (const auto& [key, value] : update.set_properties()) {
    if (IsMatchingProperty(key)) (*matching.mutable_set_properties())[key] = value;
  }
  for (const auto& [key, value] : matching.set_properties())
    update.mutable_set_properties()->erase(key);
  for (const std::string& key : update.unset_properties()) {
    if (IsMatchingProperty(key)) matching.add_unset_properties(key);
  }
  return matching;
}

}  // namespace

void AlterMethods::alter_table_req(hive::Empty& /*result*/, const hive::AlterTableRequest& given) {
  Properties context = given.environmentContext.properties;
  if (given.__isset.expectedParameterKey) {
    context["expected_parameter_key"] = given.expectedParameterKey;
    context["expected_parameter_value"] = given.expectedParameterValue;
  }
  Alter(DatabaseOf(given), given.tableName, given.table, context);
}

void AlterMethods::Alter(Text database, Text table, hive::Table given, const Properties& context) {
  AsAlteration([&] {
    const HeldTable current = caller_.HoldTable(database, table);
    CheckExpectedParameter(current, context);
    given.dbName = DatabaseName(DatabaseOf(given));
    CheckCatalogsOfView(given.creationMetadata);
    given.__set_createTime(current.fields.table.createTime);
    given.parameters.emplace("transient_lastDdlTime", std::to_string(caller_.WallSeconds()));
    if (WasTranslated(current.row) && WasSet(context, "EXTERNAL") &&
        !WasSet(context, kPurgeProperty) && IsTrue(given.parameters, "EXTERNAL"))
      hive::DisownFiles(given.parameters);
    hive::CatalogTable wanted = Check(hive::ToCatalog(std::move(given)));
    if (wanted.row.location.empty())
      hive::KeepSchemeOf(current.fields.table.sd.location, wanted.fields.table.sd);
    if (wanted.row.kind != current.row.kind ||
        IsHiveView(wanted.row.properties) != IsHiveView(current.row.properties))
      Unsupported("change the kind of " + current.row.name.ToString(),
                  "create another table and copy the rows");
    if (wanted.row.name.database != current.row.name.database)
      caller_.GetDatabase(wanted.row.name.database);
    if (IsTransactional(current.row.kind)) return AlterTransactional(current, wanted);
    // Hive's own statistics come with the second key.
    if (!IsTrue(context, "DO_NOT_UPDATE_STATS") && !context.contains("STATS_GENERATED") &&
        wanted.row.name == current.row.name)
      MeasureFiles(caller_, wanted);
    AlterExternal(current,
                  std::move(wanted),
                  AsciiEqualsIgnoreCase(PropertyIgnoreCase(context, "CASCADE"), "true"));
  });
}

// As in Hive, only a table at its default location moves. Trino creates none whose directory
// exists.
std::string AlterMethods::DirectoryAfterRename(const TableRow& table, const TableName& name) {
  if (name == table.name || (!IsTransactional(table.kind) &&
                             (!WasTranslated(table) || hive::HasOwnMetadata(table.properties))))
    return "";
  const auto is_at = [&](TableKind kind) {
    return UsualLocation(table.location) == DefaultDirectory(caller_, table.name, kind);
  };
  // Trino puts transactional tables where external ones go.
  if (!is_at(table.kind) && !is_at(TableKind::kExternal)) return "";
  if (caller_.FindTable(name.database, name.table))
    Throw<hive::AlreadyExistsException>("ALREADY_EXISTS: " + name.ToString() +
                                        " exists; choose another name");
  caller_.CheckMayWrite(table.name);
  return DefaultDirectory(caller_, name, table.kind);
}

void AlterMethods::AlterTransactional(const hive::CatalogTable& current,
                                      const hive::CatalogTable& wanted) {
  const TableRow& row = current.row;
  // The columns go through the same conversion, so that only the client's changes differ.
  const TableSchema schema = Check(hive::ToCatalog(hive::FromCatalog(current))).row.schema;
  const TableSchema& next = wanted.row.schema;
  const bool renamed = wanted.row.name != row.name;
  const bool reformats =
      !row.schema.partition_columns.empty() &&
      TablePartitions(caller_, current).codec().StorageFor(hive::FromCatalog(wanted).sd);
  if (wanted.row.format != row.format || reformats ||
      (!renamed && !IsSameLocation(caller_.environment(), wanted.row.location, row) &&
       !IsFormerLocation(caller_, wanted.row.location)))
    Unsupported("change the format or location of a transactional table",
                "create another table and copy the rows");
  if (next.partition_columns != schema.partition_columns || next.bucketing != schema.bucketing)
    Unsupported("change the partition columns or buckets of a transactional table",
                "create another table and copy the rows");
  v1::UpdateTableRequest update = RequestToUpdate(row, wanted);
  const bool new_columns = next.columns != schema.columns;
  if (!renamed && !new_columns) {
    caller_.Call<v1::UpdateTableResponse>(update);
    return;
  }
  if (ColumnMatchingOf(row.format, wanted.row.properties) !=
          ColumnMatchingOf(row.format, row.properties) ||
      ChangesDelimiters(row.format, row.properties, wanted.row.properties))
    caller_.Call<v1::UpdateTableResponse>(TakeMatchingUpdate(update));
  std::optional<TableMove> move;
  caller_.InTransaction([&](v1::CommitTransactionRequest& commit) {
    v1::TableAlteration& alteration = *commit.add_alterations();
    *alteration.mutable_table() = update.name();
    alteration.set_lock_id(caller_.LockExclusively(commit.txn_id(), row.name));
    const hive::CatalogTable locked = caller_.GetTable(row.name.database, row.name.table);
    if (locked.row.id != row.id || locked.row.schema != row.schema)
      Check(absl::AbortedError(row.name.ToString() + " was altered by another client; try again"));
    alteration.mutable_properties()->swap(*update.mutable_set_properties());
    alteration.mutable_unset_properties()->Swap(update.mutable_unset_properties());
    alteration.mutable_attachments()->Swap(update.mutable_attachments());
    if (new_columns) {
      wire::ToProto(next.columns, alteration.mutable_columns());
      wire::ToProto(CheckNewColumns(caller_, locked, wanted.row), alteration.mutable_properties());
    }
    if (renamed) *alteration.mutable_new_name() = NameOf(wanted.row.name);
    if (const std::string directory = DirectoryAfterRename(locked.row, wanted.row.name);
        !directory.empty())
      move.emplace(caller_, locked.row, directory, caller_.environment().max_copy);
  });
  if (move) move->Keep();
}

Attachments AlterMethods::DescriptorsWith(const TableRow& table,
                                          const std::vector<hive::FieldSchema>& columns) {
  Attachments all = caller_.Read([&](const state::State& state) {
    return state.catalog().AttachmentsOf(table.id, "", hive::kDescriptorPrefix);
  });
  for (Attachment& one : all) {
    auto descriptor = Check(hive::Decode<hive::StorageDescriptor>(one.value));
    descriptor.__set_cols(columns);
    one.value = hive::Encode(descriptor);
  }
  return all;
}

void AlterMethods::AlterExternal(const hive::CatalogTable& current,
                                 hive::CatalogTable wanted,
                                 bool cascade) {
  const TableRow& row = current.row;
  TableRow& next = wanted.row;
  if (IsSameLocation(caller_.environment(), next.location, row)) next.location = row.location;
  // No engine changes how the partitions are found, unless it names the property.
  if (wanted.fields.derivedProperties.contains(std::string(kPartitionsProperty)) &&
      !HasCatalogPartitions(row.properties))
    next.properties.erase(std::string(kPartitionsProperty));
  v1::UpdateTableRequest request = RequestToUpdate(row, wanted);
  if (next.schema.columns != row.schema.columns)
    wire::ToProto(CheckNewColumns(caller_, current, next), request.mutable_set_properties());
  const hive::StorageDescriptor descriptor = hive::FromCatalog(wanted).sd;
  if (cascade && next.schema.columns != row.schema.columns)
    wire::ToProto(DescriptorsWith(row, descriptor.cols), request.mutable_attachments());
  hive::StorageDescriptor of_partitions = hive::FromCatalog(current).sd;
  if (cascade) of_partitions.cols = descriptor.cols;
  if (const auto former = TablePartitions(caller_, wanted).codec().StorageFor(of_partitions))
    wire::ToProto(StoredPartition{"", *former}, request.mutable_former_storage());
  std::optional<TableMove> move;
  if (const std::string directory =
          next.location == row.location ? DirectoryAfterRename(row, next.name) : "";
      !directory.empty())
    next.location =
        move.emplace(caller_, row, directory, caller_.environment().max_copy).location();
  next.properties.clear();
  *request.mutable_definition() = wire::RequestToCreate(next);
  const auto reply = caller_.Call<v1::UpdateTableResponse>(request);
  for (const std::string& note : reply.notes())
    Log(LogLevel::kWarn, "retention.held", {{"note", next.name.ToString() + ": " + note}});
  if (move) move->Keep();
  if (next.location != row.location)
    CreateDirectories(caller_, {fs::NormalizeLocation(next.location).value_or("")});
}

}  // namespace skep::thrift
