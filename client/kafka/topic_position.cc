#include "client/kafka/topic_position.h"

#include <algorithm>
#include <span>
#include <sstream>

#include <fmt/format.h>

#include "skep/stream_writer.h"
#include "storage/base/crc32c.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/value_text.h"

namespace skep::kafka {
namespace {

std::string OffsetsKey(const std::string& source, size_t first_partition) {
  return fmt::format(
      "{}#{}", client::SourcePositionKey(source), first_partition / kOffsetsPerProperty);
}

}  // namespace

TopicPosition::Fingerprint TopicPosition::Fingerprint::Of(const Message& message) {
  return {message.id,
          Crc32c(fmt::format("{} {} {}",
                             message.time.value_or(-1),
                             message.key.value_or(""),
                             message.value.value_or("")))};
}

absl::StatusOr<TopicPosition> TopicPosition::FromProperties(const Properties& properties,
                                                            const std::string& source) {
  TopicPosition position;
  auto property = properties.find(client::SourcePositionKey(source));
  if (property == properties.end() || property->second.empty()) return position;
  const auto invalid = [&] {
    return SetupError(fmt::format(
        "table property {}: {} is not a position in a Kafka topic; give another --source",
        property->first,
        format::QuotedValue(property->second)));
  };
  std::istringstream fields(property->second);
  std::string kind;
  if (!(fields >> kind >> position.cluster >> position.topic) || kind != "kafka") return invalid();
  if (Fingerprint last; fields >> last.id.partition >> last.id.offset >> std::hex >> last.checksum)
    position.last = last;
  // Only the last property may be short.
  while (position.offsets.size() % kOffsetsPerProperty == 0) {
    const auto next = properties.find(OffsetsKey(source, position.offsets.size()));
    if (next == properties.end()) break;
    property = next;
    for (const std::string_view text : SplitText(property->second, ' ')) {
      position.offsets.push_back(ParseInt64(text).value_or(-1));
      if (position.offsets.back() < 0) return invalid();
    }
    if (property->second.empty()) return invalid();
  }
  const bool has_gap =
      properties.contains(OffsetsKey(source, position.offsets.size() + kOffsetsPerProperty));
  const bool knows_last =
      !position.last || static_cast<size_t>(position.last->id.partition) < position.offsets.size();
  if (position.offsets.empty() || has_gap || !knows_last) return invalid();
  return position;
}

Properties TopicPosition::ToProperties(const std::string& source) const {
  Properties properties;
  if (topic.empty()) return properties;
  std::string head = fmt::format("kafka {} {}", cluster, topic);
  if (last)
    head += fmt::format(" {} {} {:08x}", last->id.partition, last->id.offset, last->checksum);
  properties[client::SourcePositionKey(source)] = std::move(head);
  for (size_t first = 0; first < offsets.size(); first += kOffsetsPerProperty) {
    const auto part =
        std::span(offsets).subspan(first, std::min(kOffsetsPerProperty, offsets.size() - first));
    properties[OffsetsKey(source, first)] = fmt::format("{}", fmt::join(part, " "));
  }
  return properties;
}

absl::Status TopicPosition::StoreAtCommit(client::Transaction& transaction,
                                          const TableName& table,
                                          const std::string& source,
                                          const TopicPosition& expected) const {
  Properties before = expected.ToProperties(source);
  for (const auto& [key, value] : ToProperties(source)) {
    const bool is_head = key == client::SourcePositionKey(source);
    if (is_head || (!before[key].empty() && before[key] != value)) {
      SKEP_RETURN_IF_ERROR(transaction.CompareAndSetCommitProperty(table, key, before[key], value));
    } else if (before[key].empty()) {  // or left over from a position that was unset
      SKEP_RETURN_IF_ERROR(transaction.SetCommitProperty(table, key, value));
    }
  }
  return absl::OkStatus();
}

}  // namespace skep::kafka
