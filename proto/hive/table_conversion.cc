#include "proto/hive/table_conversion.h"

#include <chrono>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hive_storage.h"
#include "storage/model/hive/metastore_text.h"
#include "storage/model/hive/storage_properties.h"

namespace skep::hive {
namespace {

constexpr std::string_view kDescending = " DESC";

struct FormatClasses {
  std::string input;
  std::string output;
  std::string serde;
};

FormatClasses ClassesOf(const TableRow& table) {
  const std::string io = "org.apache.hadoop.hive.ql.io.";
  const std::string serde2 = "org.apache.hadoop.hive.serde2.";
  switch (table.format) {
    case FileFormat::kOrc:
      return {io + "orc.OrcInputFormat", io + "orc.OrcOutputFormat", io + "orc.OrcSerde"};
    case FileFormat::kParquet:
      return {io + "parquet.MapredParquetInputFormat",
              io + "parquet.MapredParquetOutputFormat",
              io + "parquet.serde.ParquetHiveSerDe"};
    case FileFormat::kAvro:
      return {io + "avro.AvroContainerInputFormat",
              io + "avro.AvroContainerOutputFormat",
              serde2 + "avro.AvroSerDe"};
    case FileFormat::kText:
    case FileFormat::kOther:
      break;
  }
  const std::string input = PropertyIgnoreCase(table.properties, kInputFormatProperty);
  const std::string serde = PropertyIgnoreCase(table.properties, kSerdeProperty);
  // SQL keeps the word after STORED AS, or else only the input format.
  if (AsciiEqualsIgnoreCase(input, "RCFILE") || input == io + "RCFileInputFormat") {
    return {io + "RCFileInputFormat",
            io + "RCFileOutputFormat",
            serde.empty() ? serde2 + "columnar.LazyBinaryColumnarSerDe" : serde};
  }
  const std::string sequence = "org.apache.hadoop.mapred.SequenceFileInputFormat";
  if (AsciiEqualsIgnoreCase(input, "SEQUENCEFILE") || input == sequence) {
    return {sequence,
            io + "HiveSequenceFileOutputFormat",
            serde.empty() ? serde2 + "lazy.LazySimpleSerDe" : serde};
  }
  return {input.empty() || IsOtherText(input, serde) ? "org.apache.hadoop.mapred.TextInputFormat"
                                                     : input,
          io + "HiveIgnoreKeyTextOutputFormat",
          serde.empty() ? serde2 + "lazy.LazySimpleSerDe" : serde};
}

bool HasValue(const Properties& properties, std::string_view key, std::string_view value) {
  return AsciiEqualsIgnoreCase(PropertyIgnoreCase(properties, key), value);
}

absl::StatusOr<TableKind> KindOf(const Table& table, FileFormat format) {
  const auto unsupported = [](const std::string& what) {
    return MakeError(ErrorReason::kNotSupported, what + " are not supported", {{"what", what}});
  };
  if (table.tableType == "VIRTUAL_VIEW") return unsupported("views");
  if (const std::string handler = PropertyIgnoreCase(table.parameters, "storage_handler");
      !handler.empty()) {
    return unsupported("tables of the storage handler " + Printable(handler));
  }
  if (table.sd.storedAsSubDirectories) return unsupported("tables STORED AS DIRECTORIES");
  if (HasValue(table.parameters, "transactional", "true")) {
    if (HasValue(table.parameters, "transactional_properties", "insert_only")) {
      return TableKind::kInsertOnly;
    }
    if (format == FileFormat::kOrc) return TableKind::kFullAcid;
    return unsupported("full ACID tables with the input format " + Printable(table.sd.inputFormat));
  }
  if (table.tableType == "EXTERNAL_TABLE" || HasValue(table.parameters, "EXTERNAL", "true")) {
    return TableKind::kExternal;
  }
  return MakeError(ErrorReason::kTableNotTransactional,
                   "the table is neither transactional ('transactional'='true') nor external",
                   {{"table", table.tableName}});
}

// The type parsers of Hive and Trino know no quotes, so they stay only where Skep needs them.
std::string FormatMetastoreType(const HiveType& type) {
  std::string quoted = type.ToString();
  std::string plain = quoted;
  std::erase(plain, '`');
  if (plain == quoted) return plain;
  const absl::StatusOr<HiveType> parsed = ParseMetastoreType(plain);
  return parsed.ok() && *parsed == type ? plain : quoted;
}

Properties PropertiesOf(const Table& table, TableKind kind, FileFormat format) {
  Properties properties = table.parameters;
  std::vector<std::string> order;
  for (const Order& column : table.sd.sortCols) {
    order.push_back(AsciiLower(column.col).append(column.order == 0 ? kDescending : ""));
  }
  if (!order.empty()) properties.emplace(kSortedByProperty, JoinText(order, ","));
  // Hive takes a missing version for 1; Skep would default to 2.
  if (table.sd.numBuckets > 0) properties.emplace(kBucketingVersionProperty, "1");
  if (kind == TableKind::kFullAcid) return properties;
  const SerDeInfo& serde = table.sd.serdeInfo;
  properties.insert(serde.parameters.begin(), serde.parameters.end());
  if (!serde.serializationLib.empty()) properties.emplace(kSerdeProperty, serde.serializationLib);
  if (format == FileFormat::kOther) properties.emplace(kInputFormatProperty, table.sd.inputFormat);
  if (kind == TableKind::kExternal) properties["EXTERNAL"] = "TRUE";
  return properties;
}

StorageDescriptor DescriptorOf(const TableRow& table, const std::string& location) {
  const FormatClasses classes = ClassesOf(table);
  Properties serde_parameters = table.properties;
  std::erase_if(serde_parameters, [](const auto& entry) { return !IsSerdeParameter(entry.first); });
  SerDeInfo serde;
  serde.__set_name(table.name.table);
  serde.__set_serializationLib(classes.serde);
  serde.__set_parameters(serde_parameters);

  const Bucketing& bucketing = table.schema.bucketing;
  StorageDescriptor sd;
  sd.__set_cols(FieldsOf(table.schema.columns));
  sd.__set_location(LocationUri(location));
  sd.__set_inputFormat(classes.input);
  sd.__set_outputFormat(classes.output);
  sd.__set_compressed(false);
  sd.__set_numBuckets(bucketing.bucketed() ? bucketing.count : -1);
  sd.__set_serdeInfo(serde);
  sd.__set_bucketCols(bucketing.columns);
  sd.__set_sortCols(SortColumnsOf(table.properties));
  sd.__set_parameters({});
  return sd;
}

}  // namespace

std::vector<Order> SortColumnsOf(const Properties& properties) {
  std::vector<Order> columns;
  const std::string text = PropertyIgnoreCase(properties, kSortedByProperty);
  for (std::string_view name : SplitText(text, ',')) {
    if (name.empty()) continue;
    const bool descending = name.ends_with(kDescending);
    if (descending) name.remove_suffix(kDescending.size());
    Order& column = columns.emplace_back();
    column.__set_col(std::string(name));
    column.__set_order(descending ? 0 : 1);
  }
  return columns;
}

absl::StatusOr<std::vector<Column>> ColumnsOf(const std::vector<FieldSchema>& fields) {
  std::vector<Column> columns;
  for (const FieldSchema& field : fields) {
    absl::StatusOr<HiveType> type = ParseMetastoreType(field.type);
    if (!type.ok()) return Annotate(type.status(), "column " + Printable(field.name));
    columns.push_back({AsciiLower(field.name), *std::move(type), field.comment});
  }
  return columns;
}

std::vector<FieldSchema> FieldsOf(const std::vector<Column>& columns) {
  std::vector<FieldSchema> fields;
  for (const Column& column : columns) {
    FieldSchema& field = fields.emplace_back();
    field.__set_name(column.name);
    field.__set_type(FormatMetastoreType(column.type));
    if (!column.comment.empty()) field.__set_comment(column.comment);
  }
  return fields;
}

bool IsSerdeParameter(std::string_view key) {
  return key != kSerdeProperty &&
         (key.starts_with("serialization.") || key.ends_with(".delim") || key == "separatorChar" ||
          key == "quoteChar" || key == "escapeChar");
}

int32_t SecondsOf(Timestamp time) {
  return static_cast<int32_t>(
      std::chrono::duration_cast<std::chrono::seconds>(time.time_since_epoch()).count());
}

std::string LocationUri(const std::string& location) {
  return location.starts_with('/') ? "file:" + location : location;
}

absl::StatusOr<TableRow> FromThrift(const Table& table) {
  TableRow row;
  row.format = FormatOfClasses(table.sd.inputFormat, table.sd.serdeInfo.serializationLib);
  SKEP_ASSIGN_OR_RETURN(row.kind, KindOf(table, row.format));
  SKEP_ASSIGN_OR_RETURN(row.name, MakeTableName(table.dbName, table.tableName));
  SKEP_ASSIGN_OR_RETURN(row.schema.columns, ColumnsOf(table.sd.cols));
  SKEP_ASSIGN_OR_RETURN(row.schema.partition_columns, ColumnsOf(table.partitionKeys));
  if (table.sd.numBuckets > 0) {
    row.schema.bucketing.count = table.sd.numBuckets;
    for (const std::string& column : table.sd.bucketCols) {
      row.schema.bucketing.columns.push_back(AsciiLower(column));
    }
  }
  row.location = PathOfLocation(table.sd.location);
  row.properties = PropertiesOf(table, row.kind, row.format);
  row.create_time = Timestamp(std::chrono::seconds(table.createTime));
  return row;
}

Table ToThrift(const TableRow& table) {
  Properties parameters = table.properties;
  std::erase_if(parameters, [](const auto& entry) {
    return IsSerdeParameter(entry.first) || entry.first == kSerdeProperty ||
           entry.first == kInputFormatProperty || entry.first == kSortedByProperty;
  });
  const bool external = table.kind == TableKind::kExternal;
  if (external) {
    parameters["EXTERNAL"] = "TRUE";
  } else {
    parameters["transactional"] = "true";
    parameters["transactional_properties"] =
        table.kind == TableKind::kInsertOnly ? "insert_only" : "default";
  }
  Table result;
  result.__set_tableName(table.name.table);
  result.__set_dbName(table.name.database);
  result.__set_createTime(SecondsOf(table.create_time));
  result.__set_sd(DescriptorOf(table, table.location));
  result.__set_partitionKeys(FieldsOf(table.schema.partition_columns));
  result.__set_parameters(parameters);
  result.__set_tableType(external ? "EXTERNAL_TABLE" : "MANAGED_TABLE");
  result.__set_catName("hive");
  result.__set_id(table.id.value());
  return result;
}

absl::StatusOr<std::string> PartitionNameOf(const TableRow& table,
                                            const std::vector<std::string>& values) {
  const std::vector<Column>& columns = table.schema.partition_columns;
  if (values.size() != columns.size()) {
    return MakeError(ErrorReason::kInvalidRequest,
                     fmt::format("{} has {} partition columns, but the partition has {} values",
                                 table.name.ToString(),
                                 columns.size(),
                                 values.size()),
                     {{"field", "partition"}, {"table", table.name.ToString()}});
  }
  PartitionSpec spec;
  for (size_t i = 0; i < columns.size(); ++i) {
    spec.values.emplace_back(columns[i].name, values[i]);
  }
  return FormatPartition(spec);
}

absl::StatusOr<std::vector<std::string>> PartitionValuesOf(const std::string& partition) {
  SKEP_ASSIGN_OR_RETURN(PartitionSpec spec, ParsePartition(partition));
  std::vector<std::string> values;
  values.reserve(spec.values.size());
  for (auto& [column, value] : spec.values)
    values.push_back(value ? *std::move(value) : std::string(kDefaultPartitionValue));
  return values;
}

void SetFormatOf(const TableRow& table, StorageDescriptor& sd) {
  const StorageDescriptor own = ToThrift(table).sd;
  sd.__set_inputFormat(own.inputFormat);
  sd.__set_outputFormat(own.outputFormat);
  sd.__set_serdeInfo(own.serdeInfo);
}

}  // namespace skep::hive
