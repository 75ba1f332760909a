#pragma once

// Writes the JSON of Hive's messages. Each read of the log makes them anew, and would spend most of
// its time in Thrift's TJSONProtocol and in a JSON library's tree.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <thrift/TBase.h>

#include "proto/hive/packed_partition.h"

namespace skep::thrift {

// In Thrift's JSON protocol.
std::string ThriftJson(const apache::thrift::TBase& value);

std::string JsonString(std::string_view text);

// Writes a storage descriptor, which is most of a partition, only once for those that share it.
class PartitionWriter {
 public:
  // As JsonString(ThriftJson(…)).
  std::string JsonStringOf(const hive::PackedPartition& partition);

 private:
  std::optional<hive::PackedPartition> sharer_;  // keeps `shared_` alive
  const hive::Partition* shared_ = nullptr;
  std::string descriptor_;  // its fields but the location, each with its comma
  hive::Partition rest_;
};

// Its keys must need no escapes.
class JsonObject {
 public:
  void Add(std::string_view key, std::string_view text);
  void Add(std::string_view key, int64_t number) { AddJson(key, std::to_string(number)); }
  void AddJson(std::string_view key, std::string_view json);
  void AddList(std::string_view key, const auto& items, const auto& json_of) {
    AddJson(key, "[");
    for (const auto& item : items) (text_ += json_of(item)) += ',';
    if (text_.back() == ',') text_.pop_back();
    text_ += ']';
  }
  // Also begins the next object, in the same memory.
  std::string Finish();

 private:
  std::string text_ = "{";
};

}  // namespace skep::thrift
