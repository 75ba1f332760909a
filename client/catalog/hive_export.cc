// `_metadata` is JSON, with the metastore's structures as strings in Thrift's JSON protocol. There
// a field is {"ID": {"TYPE": value}}, a list [type, size, elements…] and a map
// [type, type, size, {entries}]. The ids are those of proto/hive/hive.thrift, whose library cannot
// be linked into a shared one.

#include "client/catalog/hive_export.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/arrow_files.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hive_storage.h"
#include "storage/model/hive/metastore_text.h"
#include "storage/model/names.h"

namespace skep::client {
namespace {

constexpr char kHiveMetadata[] = "_metadata";

// Its methods throw nlohmann::json::exception.
class ThriftStruct {
 public:
  explicit ThriftStruct(nlohmann::json fields) : fields_(std::move(fields)) {}
  static ThriftStruct Parse(const nlohmann::json& text) {
    return ThriftStruct(nlohmann::json::parse(text.get<std::string>()));
  }

  ThriftStruct Struct(int id) const { return ThriftStruct(Field(id, "rec")); }
  std::string Text(int id) const { return Has(id) ? Field(id, "str").get<std::string>() : ""; }
  int Number(int id) const { return Has(id) ? Field(id, "i32").get<int>() : 0; }
  bool Flag(int id) const { return Has(id) && Field(id, "tf") == 1; }
  Properties Map(int id) const {
    return Has(id) ? Field(id, "map").at(3).get<Properties>() : Properties();
  }
  std::vector<nlohmann::json> List(int id) const {
    std::vector<nlohmann::json> elements;
    for (size_t i = 0; Has(id) && i < Field(id, "lst").at(1).get<size_t>(); ++i)
      elements.push_back(Field(id, "lst").at(i + 2));
    return elements;
  }

 private:
  bool Has(int id) const { return fields_.contains(std::to_string(id)); }
  const nlohmann::json& Field(int id, const char* type) const {
    return fields_.at(std::to_string(id)).at(type);
  }

  nlohmann::json fields_;
};

enum TableField : uint8_t {
  kTableName = 1,
  kDbName = 2,
  kTableSd = 7,
  kPartitionKeys = 8,
  kTableParameters = 9,
  kTableType = 12,
  kTemporary = 14,
};
enum PartitionField : uint8_t { kPartitionValues = 1, kPartitionSd = 6 };
enum DescriptorField : uint8_t {
  kCols = 1,
  kInputFormat = 3,
  kNumBuckets = 6,
  kSerdeInfo = 7,
  kBucketCols = 8,
  kSortCols = 9,
};
enum SerdeField : uint8_t { kSerializationLib = 2, kSerdeParameters = 3 };
enum ColumnField : uint8_t { kColumnName = 1, kColumnType = 2, kColumnComment = 3 };
enum OrderField : uint8_t { kOrderColumn = 1, kAscending = 2 };

absl::StatusOr<std::vector<Column>> HiveColumnsOf(const std::vector<nlohmann::json>& fields) {
  std::vector<Column> columns;
  for (const nlohmann::json& json : fields) {
    const ThriftStruct field(json);
    const std::string name = AsciiLower(field.Text(kColumnName));
    absl::StatusOr<HiveType> type = ParseMetastoreType(field.Text(kColumnType));
    if (!type.ok()) return Annotate(type.status(), "column " + Printable(name));
    columns.push_back({name, *std::move(type), field.Text(kColumnComment)});
  }
  return columns;
}

ddl::CreateTable WithFormatOf(const ThriftStruct& sd, ddl::CreateTable definition) {
  const ThriftStruct serde = sd.Struct(kSerdeInfo);
  definition.format_words = sd.Text(kInputFormat);
  definition.serde = serde.Text(kSerializationLib);
  definition.serde_properties = serde.Map(kSerdeParameters);
  definition.format = FormatOfClasses(definition.format_words, definition.serde);
  return definition;
}

ddl::CreateTable::Bucketing HiveBucketingOf(const ThriftStruct& sd) {
  ddl::CreateTable::Bucketing bucketing{.bucket_count = std::max(sd.Number(kNumBuckets), 0)};
  if (bucketing.bucket_count == 0) return bucketing;
  for (const nlohmann::json& name : sd.List(kBucketCols))
    bucketing.columns.push_back(AsciiLower(name.get<std::string>()));
  std::vector<std::string> keys;
  for (const nlohmann::json& json : sd.List(kSortCols)) {
    const ThriftStruct order(json);
    bucketing.sorted_by.push_back(AsciiLower(order.Text(kOrderColumn)));
    keys.push_back(bucketing.sorted_by.back() + (order.Number(kAscending) == 0 ? " DESC" : ""));
  }
  bucketing.sort_order = JoinText(keys, ",");
  return bucketing;
}

absl::StatusOr<ddl::CreateTable> HiveDefinitionOf(const ThriftStruct& table) {
  const std::string type = table.Text(kTableType);
  ddl::CreateTable definition{.external = type == "EXTERNAL_TABLE",
                              .properties = table.Map(kTableParameters)};
  if ((!definition.external && type != "MANAGED_TABLE") ||
      definition.properties.contains("storage_handler") ||
      definition.properties.contains("metadata_location")) {
    return MakeError(ErrorReason::kNotSupported,
                     "it is of a view, or of a table with a storage handler; in Hive, copy the "
                     "rows to an ORC table and export that");
  }
  EraseStatistics(&definition.properties);
  for (const char* key : {"EXTERNAL", "last_modified_by", "last_modified_time"})
    definition.properties.erase(key);
  const ThriftStruct sd = table.Struct(kTableSd);
  SKEP_ASSIGN_OR_RETURN(definition.columns, HiveColumnsOf(sd.List(kCols)));
  SKEP_ASSIGN_OR_RETURN(definition.partition_columns, HiveColumnsOf(table.List(kPartitionKeys)));
  definition.bucketing = HiveBucketingOf(sd);
  return WithFormatOf(sd, std::move(definition));
}

// Hive exports a full-ACID table through a temporary one, whose name has a UUID at its end.
TableName HiveNameOf(const ThriftStruct& table) {
  constexpr size_t kSuffix = 37;
  std::string name = table.Text(kTableName);
  if (table.Flag(kTemporary) && name.size() > kSuffix && name[name.size() - kSuffix] == '_')
    name.resize(name.size() - kSuffix);
  return {table.Text(kDbName), name};
}

absl::StatusOr<std::string> HivePartitionNameOf(const ThriftStruct& partition,
                                                const std::vector<Column>& keys) {
  const std::vector<nlohmann::json> values = partition.List(kPartitionValues);
  if (values.size() != keys.size())
    return MakeError(ErrorReason::kInvalidRequest, "a partition does not fit the table's columns");
  PartitionSpec spec;
  for (size_t i = 0; i < keys.size(); ++i)
    spec.values.emplace_back(keys[i].name, values[i].get<std::string>());
  return FormatPartition(spec);
}

absl::StatusOr<HiveExport> DecodeHiveExport(const std::string& text, const std::string& directory) {
  const nlohmann::json json = nlohmann::json::parse(text);
  if (json.contains("repl.scope") || !json.contains("table")) {
    return MakeError(ErrorReason::kNotSupported,
                     "it is a dump of Hive's replication; use EXPORT without FOR REPLICATION");
  }
  const ThriftStruct table = ThriftStruct::Parse(json.at("table"));
  HiveExport found;
  SKEP_ASSIGN_OR_RETURN(found.definition, HiveDefinitionOf(table));
  const std::vector<Column>& keys = found.definition.partition_columns;
  found.rows = {HiveNameOf(table), found.definition.columns, keys};
  const auto add = [&](const std::string& name, const ThriftStruct& sd) {
    const ddl::CreateTable stored =
        WithFormatOf(sd, {.external = true, .properties = found.definition.properties});
    found.rows.partitions.push_back({name,
                                     fs::JoinPath(directory, name.empty() ? "data" : name),
                                     stored.format,
                                     stored.RegistryProperties()});
  };
  if (keys.empty()) add("", table.Struct(kTableSd));
  for (const nlohmann::json& encoded : json.at("partitions")) {
    const ThriftStruct partition = ThriftStruct::Parse(encoded);
    SKEP_ASSIGN_OR_RETURN(const std::string name, HivePartitionNameOf(partition, keys));
    add(name, partition.Struct(kPartitionSd));
  }
  return found;
}

}  // namespace

// Parquet's summary file has the same name.
bool IsHiveExport(fs::FileSystem& fs, const std::string& directory) {
  const auto head = format::ReadFileHead(fs, fs::JoinPath(directory, kHiveMetadata));
  return head.ok() && head->starts_with(R"({"version":)");
}

absl::StatusOr<HiveExport> ReadHiveExport(fs::FileSystem& fs, const std::string& directory) {
  constexpr int64_t kLargestMetadata = int64_t{1} << 30;
  const std::string path = fs::JoinPath(directory, kHiveMetadata);
  SKEP_ASSIGN_OR_RETURN(const std::string text, fs::ReadSmallFile(fs, path, kLargestMetadata));
  absl::StatusOr<HiveExport> found;
  try {
    found = DecodeHiveExport(text, directory);
  } catch (const nlohmann::json::exception& error) {
    found = MakeError(ErrorReason::kInvalidRequest,
                      "it is damaged (" + Printable(error.what()) + "); export again");
  }
  if (!found.ok()) return Annotate(found.status(), Printable(path));
  for (const ExportedPartition& partition : found->rows.partitions) {
    if (!absl::IsNotFound(fs.Stat(partition.directory).status())) continue;
    return MakeError(ErrorReason::kInvalidRequest,
                     Printable(partition.directory) +
                         " is missing; copy the export again or, if it had no rows, create the "
                         "directory",
                     {{"path", partition.directory}});
  }
  return found;
}

}  // namespace skep::client
