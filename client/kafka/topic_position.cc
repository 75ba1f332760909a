#include "client/kafka/topic_position.h"

#include <algorithm>
#include <span>
#include <sstream>
#include <tuple>

#include <fmt/format.h>
#include <fmt/ranges.h>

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

// A mark takes up to 49 bytes.
constexpr size_t kMarksPerProperty = 80;

std::string MarksKey(const std::string& source, size_t first_partition) {
  return fmt::format(
      "{}#marks{}", client::SourcePositionKey(source), first_partition / kMarksPerProperty);
}

std::string TimeKey(const std::string& source) {
  return client::SourcePositionKey(source) + "#time";
}

template <class T>
std::span<const T> PartOf(const std::vector<T>& all, size_t first, size_t most) {
  return std::span(all).subspan(first, std::min(most, all.size() - first));
}

uint32_t SealOf(const TopicPosition& position, size_t first_partition) {
  return Crc32c(
      fmt::format("{} {} {}",
                  position.cluster,
                  position.topic,
                  fmt::join(PartOf(position.offsets, first_partition, kMarksPerProperty), " ")));
}

void ReadMarks(const Properties& properties, const std::string& source, TopicPosition* position) {
  for (size_t first = 0; first < position->offsets.size(); first += kMarksPerProperty) {
    const auto property = properties.find(MarksKey(source, first));
    if (property == properties.end()) continue;
    std::istringstream fields(property->second);
    uint32_t seal = 0;
    if (!(fields >> std::hex >> seal) || seal != SealOf(*position, first)) continue;
    position->marks.resize(first);
    const size_t end = std::min(first + kMarksPerProperty, position->offsets.size());
    TopicPosition::Mark mark;
    char colon = 0;
    while (position->marks.size() < end && fields >> std::dec >> mark.offset >> colon >> std::hex >>
                                               mark.checksum >> colon >> std::dec >> mark.newest)
      position->marks.push_back(mark);
  }
}

Properties OffsetProperties(const TopicPosition& position, const std::string& source) {
  Properties properties;
  if (position.topic.empty()) return properties;
  std::string head = fmt::format("kafka {} {}", position.cluster, position.topic);
  if (const auto& last = position.last)
    head += fmt::format(" {} {} {:08x}", last->id.partition, last->id.offset, last->checksum);
  properties[client::SourcePositionKey(source)] = std::move(head);
  for (size_t first = 0; first < position.offsets.size(); first += kOffsetsPerProperty) {
    properties[OffsetsKey(source, first)] =
        fmt::format("{}", fmt::join(PartOf(position.offsets, first, kOffsetsPerProperty), " "));
  }
  return properties;
}

// As many as a commit has room for beside the offsets.
Properties OptionalProperties(const TopicPosition& position, const std::string& source) {
  Properties properties;
  size_t room = (kMaxPartitions - position.offsets.size()) / kOffsetsPerProperty;
  if (room > 0 && !position.spent_rewind.empty()) {
    properties[TopicPosition::RewindKey(source)] = position.spent_rewind;
    --room;
  }
  if (room == 0) return properties;
  if (position.caught_up)
    properties[TimeKey(source)] = std::to_string(position.caught_up->time_since_epoch().count());
  const size_t marked = std::min(position.marks.size(), (room - 1) * kMarksPerProperty);
  for (size_t first = 0; first < marked; first += kMarksPerProperty) {
    std::string& text = properties[MarksKey(source, first)];
    text = fmt::format("{:08x}", SealOf(position, first));
    for (const TopicPosition::Mark& mark : PartOf(position.marks, first, kMarksPerProperty))
      text += fmt::format(" {}:{:x}:{}", mark.offset, mark.checksum, mark.newest);
  }
  return properties;
}

}  // namespace

TopicPosition::Fingerprint TopicPosition::Fingerprint::Of(const Message& message) {
  return {message.id,
          Crc32c(fmt::format("{} {} {}",
                             message.time.value_or(-1),
                             message.key.value_or(""),
                             message.value.value_or("")))};
}

std::string TopicPosition::RewindKey(const std::string& source) {
  return client::SourcePositionKey(source) + "#rewind";
}

absl::StatusOr<TopicPosition> TopicPosition::FromProperties(const Properties& properties,
                                                            const std::string& source) {
  TopicPosition position;
  auto property = properties.find(client::SourcePositionKey(source));
  if (property == properties.end() || property->second.empty()) return position;
  const bool is_kafka = property->second.starts_with("kafka ");
  const auto invalid = [&] {
    return SetupError(fmt::format(
        "table property {}: {} is not a position in a Kafka topic; {}",
        property->first,
        format::QuotedValue(property->second),
        is_kafka ? "restore the properties of this source, because another source would read the "
                   "same messages again"
                 : "give another --source"));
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
  if (position.offsets.empty() || has_gap || !knows_last ||
      position.offsets.size() > kMaxPartitions)
    return invalid();
  ReadMarks(properties, source, &position);
  if (const auto time = properties.find(TimeKey(source)); time != properties.end()) {
    if (const int64_t millis = ParseInt64(time->second).value_or(-1); millis >= 0)
      position.caught_up = Timestamp(std::chrono::milliseconds(millis));
  }
  if (const auto rewind = properties.find(RewindKey(source)); rewind != properties.end())
    position.spent_rewind = rewind->second;
  return position;
}

Properties TopicPosition::ToProperties(const std::string& source) const {
  Properties properties = OffsetProperties(*this, source);
  properties.merge(OptionalProperties(*this, source));
  return properties;
}

bool TopicPosition::HasSameOffsets(const TopicPosition& other) const {
  return std::tie(cluster, topic, offsets, last) ==
         std::tie(other.cluster, other.topic, other.offsets, other.last);
}

bool TopicPosition::IsWorthStoring(const TopicPosition& stored) const {
  constexpr std::chrono::minutes kIdleInterval{10};
  return !HasSameOffsets(stored) || marks != stored.marks || spent_rewind != stored.spent_rewind ||
         (caught_up && *caught_up - stored.caught_up.value_or(Timestamp()) >= kIdleInterval);
}

absl::Status TopicPosition::StoreAtCommit(client::Transaction& transaction,
                                          const TableName& table,
                                          const std::string& source,
                                          const TopicPosition& expected) const {
  Properties before = expected.ToProperties(source);
  for (const auto& [key, value] : OptionalProperties(*this, source)) {
    if (before[key] != value)
      SKEP_RETURN_IF_ERROR(transaction.SetCommitProperty(table, key, value));
  }
  for (const auto& [key, value] : OffsetProperties(*this, source)) {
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
