#pragma once

// Thrift structures as the values of attachments (storage/model/catalog.h).

#include <cstdint>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "proto/hive/hive_types.h"
#include "storage/model/catalog.h"

namespace skep::hive {

// A Database, TableFields or PartitionFields, by its owner.
inline constexpr char kFieldsKey[] = "hive.fields";
// Of a table, followed by a number: a StorageDescriptor that partitions share.
inline constexpr char kDescriptorPrefix[] = "hive.descriptor.";
// Of a database, followed by the name: a Function.
inline constexpr char kFunctionPrefix[] = "hive.function.";

inline std::string DescriptorKey(int64_t number) {
  return kDescriptorPrefix + std::to_string(number);
}

// A ColumnStatisticsObj. With no column, the prefix of all those of the engine.
std::string StatisticsKey(const std::string& engine, const std::string& column);

std::string Encode(const apache::thrift::TBase& value);
// Empty `bytes` leave `value` as it is. Errors: kInvalidRequest.
absl::Status DecodeInto(std::string_view bytes, apache::thrift::TBase& value);

template <class Value>
absl::StatusOr<Value> Decode(std::string_view bytes) {
  Value value;
  if (absl::Status status = DecodeInto(bytes, value); !status.ok()) return status;
  return value;
}

Attachment AttachmentOf(Function function);
Attachment AttachmentOf(const std::string& partition,
                        const std::string& engine,
                        ColumnStatisticsObj column);

}  // namespace skep::hive
