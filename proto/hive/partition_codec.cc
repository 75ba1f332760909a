#include "proto/hive/partition_codec.h"

#include <algorithm>
#include <utility>

#include "proto/hive/attachments.h"
#include "proto/hive/s3a_scheme.h"
#include "proto/hive/table_conversion.h"
#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hadoop_formats.h"
#include "storage/model/hive/hive_storage.h"
#include "storage/model/place.h"

namespace skep::hive {
namespace {

FileFormat FormatOf(const StorageDescriptor& sd) {
  return sd.storedAsSubDirectories ? FileFormat::kOther
                                   : FormatOfClasses(sd.inputFormat, sd.serdeInfo.serializationLib);
}

HadoopFormat HadoopFormatIn(const StorageDescriptor& sd) {
  return HadoopFormatOf(sd.inputFormat, sd.serdeInfo.serializationLib);
}

// Hive reads a binary RCFile with its partition's types, and then converts the values.
bool StoresOtherTypes(const StorageDescriptor& partition, const StorageDescriptor& table) {
  if (HadoopFormatIn(partition) != HadoopFormat::kBinaryRcFile) return false;
  for (size_t i = 0; i < std::min(partition.cols.size(), table.cols.size()); ++i) {
    if (partition.cols[i].type == table.cols[i].type) continue;
    const auto stored = ParseMetastoreType(partition.cols[i].type);
    const auto declared = ParseMetastoreType(table.cols[i].type);
    if (!stored.ok() || !declared.ok() || !SameInBinaryRcFile(*stored, *declared)) return true;
  }
  return false;
}

// For a partition that was set with SetPartitions, and so has no descriptor.
StorageDescriptor WithStorage(StorageDescriptor sd,
                              TableRow table,
                              const PartitionStorage& storage) {
  if (storage.format) {
    table.format = *storage.format;
    table.properties.clear();
  }
  for (const auto& [key, value] : storage.properties) table.properties[key] = value;
  SetFormatOf(table, sd);
  return sd;
}

}  // namespace

PartitionCodec::PartitionCodec(const CatalogTable& table, Lookup lookup, bool locates)
    : table_(table.row), descriptor_(hive::FromCatalog(table).sd), lookup_(std::move(lookup)) {
  if (!locates) WithholdLocation(table_.name, descriptor_);
}

std::optional<PartitionStorage> PartitionCodec::StorageFor(const StorageDescriptor& sd) const {
  const FileFormat format = FormatOf(sd);
  const SerDeInfo& serde = sd.serdeInfo;
  const HadoopFormat hadoop = HadoopFormatIn(sd);
  const bool same_serde = serde.serializationLib == descriptor_.serdeInfo.serializationLib &&
                          serde.parameters == descriptor_.serdeInfo.parameters &&
                          hadoop == HadoopFormatIn(descriptor_) &&
                          !StoresOtherTypes(sd, descriptor_);
  const bool is_text =
      format == FileFormat::kText || IsOtherText(sd.inputFormat, serde.serializationLib);
  if (sd.inputFormat.empty() ||
      (format == FormatOf(descriptor_) &&
       (same_serde || (format != FileFormat::kText && format != FileFormat::kOther))))
    return std::nullopt;
  PartitionStorage storage{.format = format};
  if (!is_text && hadoop == HadoopFormat::kNone) return storage;
  storage.properties = serde.parameters;
  if (!is_text) storage.properties[std::string(kInputFormatProperty)] = sd.inputFormat;
  if (hadoop == HadoopFormat::kBinaryRcFile)
    storage.properties[std::string(kRcFileTypesProperty)] =
        JoinText(sd.cols, ";", [](const FieldSchema& one) { return one.type; });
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
  if (!location.empty() && Place(location) != expected && !IsWithheld(sd.location)) {
    problem = "is at " + Printable(sd.location) + "; move it to " + expected;
  } else if (StorageFor(sd) || (!sd.inputFormat.empty() &&
                                std::max(sd.numBuckets, 0) != table_.schema.bucketing.count)) {
    problem = "differs from the table in its format or buckets; rewrite it in Hive";
  }
  if (problem.empty()) return absl::OkStatus();
  return MakeError(ErrorReason::kNotSupported, "partition " + name + " " + problem);
}

int64_t PartitionCodec::NumberOf(StorageDescriptor sd, Attachments& attachments) {
  KeepSchemeOf(sd.location, sd);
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

std::shared_ptr<Partition> PartitionCodec::PartitionWith(const StorageDescriptor& sd) const {
  auto partition = std::make_shared<Partition>();
  partition->__set_dbName(table_.name.database);
  partition->__set_tableName(table_.name.table);
  partition->__set_catName("hive");
  partition->__set_sd(sd);
  FillUnsetFields(partition->sd);
  return partition;
}

absl::StatusOr<std::shared_ptr<Partition>> PartitionCodec::SharedBy(const PartitionStorage& storage,
                                                                    const PartitionFields& fields) {
  if (!fields.__isset.descriptor && (storage.format || !storage.properties.empty()))
    return PartitionWith(WithStorage(descriptor_, table_, storage));
  const auto number = fields.__isset.descriptor ? std::optional(fields.descriptor) : std::nullopt;
  if (const auto known = shared_.find(number); known != shared_.end()) return known->second;
  if (!number) return shared_[number] = PartitionWith(descriptor_);
  if (!descriptors_.contains(*number)) {
    SKEP_ASSIGN_OR_RETURN(descriptors_[*number],
                          Decode<StorageDescriptor>(lookup_(DescriptorKey(*number))));
  }
  return shared_[number] = PartitionWith(descriptors_[*number]);
}

absl::StatusOr<PackedPartition> PartitionCodec::FromCatalog(const StoredPartition& partition,
                                                            std::string_view fields) {
  PackedPartition::Own own;
  SKEP_RETURN_IF_ERROR(DecodeInto(fields, own.fields));
  if (IsTransactional(table_.kind)) {  // the fields may be from before a conversion
    MarkStatisticsAsEstimates(own.fields.parameters);
    own.fields.__isset.descriptor = false;
  }
  SKEP_ASSIGN_OR_RETURN(own.values, PartitionValuesOf(partition.name));
  own.location =
      IsWithheld(descriptor_.location)
          ? PartitionDirectory(descriptor_.location, partition.name)
          : LocationUri(PartitionDirectory(table_.location, partition.name, partition.storage));
  SKEP_ASSIGN_OR_RETURN(std::shared_ptr<Partition> shared, SharedBy(partition.storage, own.fields));
  const bool is_in_table = own.location.starts_with(table_.location + "/");
  if ((is_in_table && IsS3a(descriptor_.location)) ||
      (own.fields.__isset.descriptor && IsS3a(descriptors_.at(own.fields.descriptor).location)))
    own.location = AsS3a(own.location);
  return PackedPartition(std::move(shared), std::move(own));
}

}  // namespace skep::hive
