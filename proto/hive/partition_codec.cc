#include "proto/hive/partition_codec.h"

#include <algorithm>
#include <utility>

#include "proto/hive/attachments.h"
#include "proto/hive/table_conversion.h"
#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive_storage.h"

namespace skep::hive {
namespace {

std::string DescriptorKey(int64_t number) { return kDescriptorPrefix + std::to_string(number); }

FileFormat FormatOf(const StorageDescriptor& sd) {
  return sd.storedAsSubDirectories ? FileFormat::kOther
                                   : FormatOfClasses(sd.inputFormat, sd.serdeInfo.serializationLib);
}

// For a partition that was set with SetPartitions, and so has no descriptor.
void ApplyStorage(TableRow table, const PartitionStorage& storage, StorageDescriptor& sd) {
  if (!storage.format && storage.properties.empty()) return;
  if (storage.format) {
    table.format = *storage.format;
    table.properties.clear();
  }
  for (const auto& [key, value] : storage.properties) table.properties[key] = value;
  const StorageDescriptor own = ToThrift(table).sd;
  sd.__set_inputFormat(own.inputFormat);
  sd.__set_outputFormat(own.outputFormat);
  sd.__set_serdeInfo(own.serdeInfo);
}

}  // namespace

PartitionCodec::PartitionCodec(const CatalogTable& table, Lookup lookup)
    : table_(table.row), descriptor_(hive::FromCatalog(table).sd), lookup_(std::move(lookup)) {}

std::optional<PartitionStorage> PartitionCodec::StorageFor(const StorageDescriptor& sd) const {
  const FileFormat format = FormatOf(sd);
  const SerDeInfo& serde = sd.serdeInfo;
  const bool same_serde = serde.serializationLib == descriptor_.serdeInfo.serializationLib &&
                          serde.parameters == descriptor_.serdeInfo.parameters;
  const bool is_text =
      format == FileFormat::kText || IsOtherText(sd.inputFormat, serde.serializationLib);
  if (sd.inputFormat.empty() ||
      (format == FormatOf(descriptor_) &&
       (same_serde || (format != FileFormat::kText && format != FileFormat::kOther))))
    return std::nullopt;
  PartitionStorage storage{.format = format};
  if (!is_text) return storage;
  storage.properties = serde.parameters;
  storage.properties[std::string(kSerdeProperty)] = serde.serializationLib;
  // Hive applies the table's own parameters to all partitions.
  for (const auto& [key, value] : table_.properties) {
    if (key.starts_with("skip.") ||
        (IsSerdeParameter(key) && !descriptor_.serdeInfo.parameters.contains(key)))
      storage.properties[key] = value;
  }
  return storage;
}

absl::Status PartitionCodec::CheckLikeTable(const std::string& name,
                                            const StorageDescriptor& sd) const {
  const std::string expected = PartitionDirectory(table_.location, name);
  std::string location = PathOfLocation(sd.location);
  while (location.ends_with('/')) location.pop_back();
  std::string problem;
  if (!location.empty() && location != expected) {
    problem = "is at " + Printable(sd.location) + "; move it to " + expected;
  } else if (StorageFor(sd) || (!sd.inputFormat.empty() &&
                                std::max(sd.numBuckets, 0) != table_.schema.bucketing.count)) {
    problem = "differs from the table in its format or buckets; rewrite it in Hive";
  }
  if (problem.empty()) return absl::OkStatus();
  return MakeError(ErrorReason::kNotSupported, "partition " + name + " " + problem);
}

int64_t PartitionCodec::NumberOf(StorageDescriptor sd, Attachments& attachments) {
  sd.__isset.location = false;
  for (FieldSchema& column : sd.cols) column.name = AsciiLower(column.name);
  std::string bytes = Encode(sd);
  if (const auto known = numbers_.find(bytes); known != numbers_.end()) return known->second;
  int64_t number = Crc32c(bytes);
  for (;; ++number) {
    if (descriptors_.contains(number)) continue;
    const std::string stored = lookup_(DescriptorKey(number));
    if (stored.empty()) attachments.push_back({"", DescriptorKey(number), bytes});
    if (stored.empty() || stored == bytes) break;
  }
  descriptors_[number] = std::move(sd);
  return numbers_[std::move(bytes)] = number;
}

absl::StatusOr<StoredPartition> PartitionCodec::ToCatalog(const Partition& partition,
                                                          Attachments& attachments) {
  StoredPartition result;
  SKEP_ASSIGN_OR_RETURN(result.name, PartitionNameOf(table_, partition.values));
  PartitionFields fields;
  fields.__set_createTime(partition.createTime);
  if (partition.lastAccessTime != 0) fields.__set_lastAccessTime(partition.lastAccessTime);
  fields.__set_parameters(partition.parameters);
  if (IsTransactional(table_.kind)) {
    SKEP_RETURN_IF_ERROR(CheckLikeTable(result.name, partition.sd));
    MarkStatisticsAsEstimates(fields.parameters);
  } else {
    result.storage = StorageFor(partition.sd).value_or(PartitionStorage());
    result.storage.location = PathOfLocation(partition.sd.location);
    if (partition.sd.__isset.inputFormat || partition.sd.__isset.serdeInfo)
      fields.__set_descriptor(NumberOf(partition.sd, attachments));
  }
  attachments.push_back({result.name, kFieldsKey, Encode(fields)});
  return result;
}

absl::StatusOr<Partition> PartitionCodec::FromCatalog(const StoredPartition& partition,
                                                      std::string_view fields) {
  SKEP_ASSIGN_OR_RETURN(PartitionFields kept, Decode<PartitionFields>(fields));
  if (kept.__isset.descriptor && !descriptors_.contains(kept.descriptor)) {
    SKEP_ASSIGN_OR_RETURN(descriptors_[kept.descriptor],
                          Decode<StorageDescriptor>(lookup_(DescriptorKey(kept.descriptor))));
  }
  Partition result;
  SKEP_ASSIGN_OR_RETURN(result.values, PartitionValuesOf(partition.name));
  result.parameters = std::move(kept.parameters);
  result.__isset.values = result.__isset.parameters = true;
  result.__set_dbName(table_.name.database);
  result.__set_tableName(table_.name.table);
  result.__set_catName("hive");
  result.__set_createTime(kept.createTime);
  result.__set_lastAccessTime(kept.lastAccessTime);
  result.__set_sd(kept.__isset.descriptor ? descriptors_.at(kept.descriptor) : descriptor_);
  if (!kept.__isset.descriptor && partition.storage != PartitionStorage())
    ApplyStorage(table_, partition.storage, result.sd);
  FillUnsetFields(result.sd);
  result.sd.__set_location(
      LocationUri(PartitionDirectory(table_.location, partition.name, partition.storage)));
  return result;
}

}  // namespace skep::hive
