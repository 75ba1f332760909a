#include "server/state/stored_values.h"

#include <vector>

#include <fmt/format.h>

#include "storage/base/text.h"

namespace skep::state {

std::string EncodeStored(Present /*value*/) { return "true"; }

void DecodeStored(std::string_view /*text*/, Present& /*value*/) {}

std::string EncodeStored(int64_t value) { return std::to_string(value); }

void DecodeStored(std::string_view text, int64_t& value) { value = ParseInt64(text).value_or(0); }

std::string EncodeStored(Timestamp value) { return EncodeStored(value.time_since_epoch().count()); }

void DecodeStored(std::string_view text, Timestamp& value) {
  value = Timestamp(std::chrono::milliseconds(ParseInt64(text).value_or(0)));
}

std::string EncodeStored(const MarkerValue& value) {
  return fmt::format("{}.{}", value.id, value.generation);
}

void DecodeStored(std::string_view text, MarkerValue& value) {
  value.id = text.substr(0, text.find('.'));
  DecodeStored(text.substr(text.find('.') + 1), value.generation);
}

std::string EncodeStored(const NotedBetween& value) {
  return fmt::format("{} {}", value.first, value.last);
}

void DecodeStored(std::string_view text, NotedBetween& value) {
  DecodeStored(text.substr(0, text.find(' ')), value.first);
  DecodeStored(text.substr(text.find(' ') + 1), value.last);
}

std::string EncodeStored(const LeftTrash& value) {
  return fmt::format(
      "{} {}{}", value.seq.value(), EncodeStored(value.left_at), value.held ? " held" : "");
}

void DecodeStored(std::string_view text, LeftTrash& value) {
  std::vector<std::string_view> words = SplitText(text, ' ');
  words.resize(3);
  value.seq = CommitSeq(ParseInt64(words[0]).value_or(0));
  DecodeStored(words[1], value.left_at);
  value.held = !words[2].empty();
}

}  // namespace skep::state
