#include "proto/wire/reply_text.h"

#include <algorithm>
#include <string_view>

#include <google/protobuf/descriptor.h>

#include "proto/wire/base_wire.h"
#include "storage/base/text.h"

namespace skep::wire {

std::string EnumWord(const google::protobuf::EnumDescriptor& type, int number) {
  constexpr std::string_view kZeroSuffix = "UNSPECIFIED";
  const google::protobuf::EnumValueDescriptor* value = type.FindValueByNumber(number);
  if (number == 0 || value == nullptr) return "";
  return std::string(value->name()).substr(type.value(0)->name().size() - kZeroSuffix.size());
}

std::string LowerWords(std::string word) {
  std::ranges::replace(word, '_', ' ');
  return AsciiLower(word);
}

std::optional<Timestamp> TimeOf(const google::protobuf::Timestamp& time) {
  const Timestamp converted = FromProto(time);
  return converted == Timestamp() ? std::nullopt : std::optional(converted);
}

std::chrono::milliseconds SpanOf(const google::protobuf::Duration& span) {
  return FromProto(span, "").value_or(std::chrono::milliseconds(0));
}

}  // namespace skep::wire
