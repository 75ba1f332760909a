#include "server/thrift/events/event_json.h"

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
using format::AppendJsonString;

// Each value is followed by a comma, or a key by a colon. A closing bracket replaces the last
// comma.
class JsonProtocol final : public apache::thrift::protocol::TVirtualProtocol<JsonProtocol> {
 public:
  JsonProtocol()
      : TVirtualProtocol(std::make_shared<apache::thrift::transport::TNullTransport>()) {}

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
    AppendJsonString(text, &out_);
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
  AppendJsonString(text, &json);
  return json;
}

void JsonObject::Add(std::string_view key, std::string_view text) {
  AddJson(key, "");
  AppendJsonString(text, &text_);
}

void JsonObject::AddJson(std::string_view key, std::string_view json) {
  if (text_.size() > 1) text_ += ',';
  AppendJsonString(key, &text_);
  (text_ += ':') += json;
}

}  // namespace skep::thrift
