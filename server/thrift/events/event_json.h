#pragma once

// Writes the JSON of Hive's messages. Each read of the log makes them anew, and would spend most of
// its time in Thrift's TJSONProtocol and in a JSON library's tree.

#include <cstdint>
#include <string>
#include <string_view>

#include <thrift/TBase.h>

namespace skep::thrift {

// In Thrift's JSON protocol.
std::string ThriftJson(const apache::thrift::TBase& value);

std::string JsonString(std::string_view text);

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
  std::string Finish() && { return std::move(text_ += '}'); }

 private:
  std::string text_ = "{";
};

}  // namespace skep::thrift
