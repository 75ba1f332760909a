#include "server/thrift/events/event_json.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <thrift/protocol/TVirtualProtocol.h>
#include <thrift/transport/TTransportUtils.h>

#include "storage/base/text.h"
#include "storage/format/json_text.h"

namespace skep::thrift {
namespace {

using apache::thrift::protocol::TType;

// Nearly all of a message is printable ASCII with many quotes, for which this has no branch.
void AppendQuoted(std::string_view text, std::string* out) {
  const size_t start = out->size();
  out->resize(start + 2 * text.size() + 2);
  char* to = out->data() + start;
  *to++ = '"';
  uint8_t highest = 0;
  for (const char c : text) {
    highest = std::max(highest, static_cast<uint8_t>(c - ' '));
    *to = '\\';
    to += static_cast<int>(c == '"') | static_cast<int>(c == '\\');
    *to++ = c;
  }
  *to++ = '"';
  const bool printable = highest <= '~' - ' ';
  out->resize(printable ? to - out->data() : start);
  if (!printable) format::AppendJsonString(text, out);
}

// Each value is followed by a comma, or a key by a colon. A closing bracket replaces the last
// comma.
class JsonProtocol final : public apache::thrift::protocol::TVirtualProtocol<JsonProtocol> {
 public:
  JsonProtocol() : TVirtualProtocol(std::make_shared<apache::thrift::transport::TNullTransport>()) {
    out_.reserve(512);
    next_.reserve(8);
  }

  std::string Finish() && {
    out_.pop_back();
    return std::move(out_);
  }

  // NOLINTBEGIN(readability-identifier-naming): Thrift's names
  uint32_t writeStructBegin(const char* /*name*/) { return Open('{', Next::kItem); }
  uint32_t writeStructEnd() { return Close('}'); }
  uint32_t writeFieldBegin(const char* /*name*/, TType type, int16_t id) {
    out_ += '"';
    AppendNumber(id);
    out_ += "\":";
    Open('{', Next::kKey);
    return WriteType(type);
  }
  uint32_t writeFieldEnd() { return Close('}'); }
  static uint32_t writeFieldStop() { return 0; }
  uint32_t writeMapBegin(TType key, TType value, uint32_t size) {
    Open('[', Next::kItem);
    WriteType(key);
    WriteType(value);
    writeI64(size);
    return Open('{', Next::kKey);
  }
  uint32_t writeMapEnd() {
    Close('}');
    return Close(']');
  }
  uint32_t writeListBegin(TType type, uint32_t size) {
    Open('[', Next::kItem);
    WriteType(type);
    return writeI64(size);
  }
  uint32_t writeListEnd() { return Close(']'); }
  uint32_t writeSetBegin(TType type, uint32_t size) { return writeListBegin(type, size); }
  uint32_t writeSetEnd() { return Close(']'); }
  uint32_t writeBool(bool value) { return writeI64(value ? 1 : 0); }
  uint32_t writeByte(int8_t value) { return writeI64(value); }
  uint32_t writeI16(int16_t value) { return writeI64(value); }
  uint32_t writeI32(int32_t value) { return writeI64(value); }
  uint32_t writeI64(int64_t value) {
    if (next_.back() == Next::kKey) return writeString(std::to_string(value));
    AppendNumber(value);
    return EndValue();
  }
  uint32_t writeDouble(double value) {
    format::AppendJsonDouble(value, &out_);
    return EndValue();
  }
  uint32_t writeString(const std::string& text) {
    AppendQuoted(text, &out_);
    return EndValue();
  }
  uint32_t writeBinary(const std::string& bytes) { return writeString(Base64Encode(bytes)); }
  // NOLINTEND(readability-identifier-naming)

 private:
  enum class Next { kItem, kKey, kValue };

  void AppendNumber(int64_t number) {
    const fmt::format_int digits(number);
    out_.append(digits.data(), digits.size());
  }
  uint32_t WriteType(TType type) {
    static constexpr std::array<std::string_view, 16> kNames = {"",
                                                                "",
                                                                "tf",
                                                                "i8",
                                                                "dbl",
                                                                "",
                                                                "i16",
                                                                "",
                                                                "i32",
                                                                "",
                                                                "i64",
                                                                "str",
                                                                "rec",
                                                                "map",
                                                                "set",
                                                                "lst"};
    ((out_ += '"') += kNames.at(type)) += '"';
    return EndValue();
  }
  uint32_t Open(char bracket, Next first) {
    out_ += bracket;
    next_.push_back(first);
    return 0;
  }
  uint32_t Close(char bracket) {
    if (out_.back() == ',') out_.pop_back();
    out_ += bracket;
    next_.pop_back();
    return EndValue();
  }
  uint32_t EndValue() {
    Next& next = next_.back();
    out_ += next == Next::kKey ? ':' : ',';
    if (next != Next::kItem) next = next == Next::kKey ? Next::kValue : Next::kKey;
    return 0;
  }

  std::string out_;
  std::vector<Next> next_ = {Next::kItem};  // in each open bracket
};

}  // namespace

std::string ThriftJson(const apache::thrift::TBase& value) {
  JsonProtocol protocol;
  value.write(&protocol);
  return std::move(protocol).Finish();
}

std::string JsonString(std::string_view text) {
  std::string json;
  AppendQuoted(text, &json);
  return json;
}

std::string PartitionWriter::JsonStringOf(const hive::PackedPartition& partition) {
  const hive::Partition& whole = partition.Unpack();
  if (&whole != shared_) {
    sharer_ = partition;
    shared_ = &whole;
    rest_ = whole;
    rest_.sd.__isset.location = false;
    const std::string quoted = JsonString(ThriftJson(std::exchange(rest_.sd, {})));
    descriptor_ = quoted.substr(2, quoted.size() - 4) + ",";
  }
  rest_.values = whole.values;
  rest_.createTime = whole.createTime;
  rest_.lastAccessTime = whole.lastAccessTime;
  rest_.parameters = whole.parameters;
  rest_.sd.__set_location(whole.sd.location);
  // No value looks like this, because its quotes are escaped twice.
  constexpr std::string_view kDescriptorBegins = R"({\"rec\":{)";
  std::string json = JsonString(ThriftJson(rest_));
  json.insert(json.find(kDescriptorBegins) + kDescriptorBegins.size(), descriptor_);
  return json;
}

void JsonObject::Add(std::string_view key, std::string_view text) {
  AddJson(key, "");
  AppendQuoted(text, &text_);
}

void JsonObject::AddJson(std::string_view key, std::string_view json) {
  if (text_.size() > 1) text_ += ',';
  (text_ += '"').append(key).append("\":").append(json);
}

std::string JsonObject::Finish() {
  std::string json = text_ += '}';
  text_.resize(1);
  return json;
}

}  // namespace skep::thrift
