#include "client/kafka/topic_reader.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::kafka {

absl::StatusOr<std::unique_ptr<TopicReader>> TopicReader::Open(const TopicOptions& options,
                                                               const Clock& clock,
                                                               TopicPosition stored) {
  std::unique_ptr<TopicReader> reader(new TopicReader(options, clock, std::move(stored)));
  SKEP_ASSIGN_OR_RETURN(reader->consumer_, Consumer::Open(options));
  SKEP_RETURN_IF_ERROR(reader->Start());
  return reader;
}

absl::Status TopicReader::OtherTopic(const std::string& evidence) const {
  return SetupError(fmt::format(
      "{} has offsets of another topic under the source {}: {}. To read this topic from its start, "
      "give a new --source",
      options_.table.ToString(),
      options_.source,
      evidence));
}

absl::StatusOr<int32_t> TopicReader::CountPartitions() {
  SKEP_ASSIGN_OR_RETURN(const int32_t count, consumer_->CountPartitions());
  if (std::cmp_less_equal(count, kMaxPartitions)) return count;
  return SetupError(fmt::format(
      "topic {} has {} partitions; the limit is {}", options_.topic, count, kMaxPartitions));
}

absl::Status TopicReader::Start() {
  SKEP_ASSIGN_OR_RETURN(const int32_t count, CountPartitions());
  std::string cluster = consumer_->ClusterId();
  if (cluster.empty() || cluster.find(' ') != std::string::npos) cluster = "-";
  SKEP_ASSIGN_OR_RETURN(const auto firsts, consumer_->Offsets(Consumer::Bound::kFirst, count));
  SKEP_ASSIGN_OR_RETURN(ends_, consumer_->Offsets(Consumer::Bound::kEnd, count));
  if (position_.topic.empty())
    position_ = {cluster, options_.topic, options_.start_at_end ? ends_ : firsts};
  if (position_.topic != options_.topic) return OtherTopic("its name is " + position_.topic);
  if (position_.cluster != cluster)
    return OtherTopic(fmt::format("its cluster is {}, not {}", position_.cluster, cluster));
  if (std::ssize(position_.offsets) > count)
    return OtherTopic("it has " + Counted(std::ssize(position_.offsets), "partition"));
  position_.offsets.resize(count);
  SKEP_RETURN_IF_ERROR(CheckLastMessage(firsts));
  SKEP_ASSIGN_OR_RETURN(const std::string skipped, Skip());
  SKEP_RETURN_IF_ERROR(CheckOffsets(firsts));
  if (!skipped.empty()) options_.input.on_warning("--skip-to gives up " + skipped);
  return consumer_->Assign(Starts(0));
}

absl::StatusOr<std::string> TopicReader::Skip() {
  std::vector<std::string> skipped;
  for (const auto& [partition, offset] : options_.skip_to) {
    if (partition >= std::ssize(ends_) || offset > ends_[partition]) {
      return SetupError(fmt::format(
          "--skip-to {}:{} is beyond the end of topic {}", partition, offset, options_.topic));
    }
    int64_t& next = position_.offsets[partition];
    if (offset <= next) continue;
    skipped.push_back(fmt::format(
        "{} of partition {}, from {}", Counted(offset - next, "offset"), partition, next));
    next = offset;
  }
  return JoinText(skipped, "; ");
}

absl::Status TopicReader::CheckOffsets(const std::vector<int64_t>& firsts) const {
  std::vector<std::string> skips;
  std::string example;
  for (size_t i = 0; i < firsts.size(); ++i) {
    const int64_t offset = position_.offsets[i];
    if (offset > ends_[i]) {
      return OtherTopic(
          fmt::format("its partition {} was read up to offset {}, and this one ends at {}",
                      i,
                      offset,
                      ends_[i]));
    }
    if (offset >= firsts[i]) continue;
    if (skips.empty())
      example = fmt::format("offsets {} to {} of partition {}", offset, firsts[i] - 1, i);
    skips.push_back(fmt::format("{}:{}", i, firsts[i]));
  }
  if (skips.empty()) return absl::OkStatus();
  if (skips.size() > 1)
    example += ", and some of " + Counted(std::ssize(skips) - 1, "other partition") + ",";
  return absl::DataLossError(fmt::format(
      "topic {}: {} expired before {} got them. To go on without them, give --skip-to {}",
      options_.topic,
      example,
      options_.table.ToString(),
      JoinText(skips, ",")));
}

absl::Status TopicReader::CheckLastMessage(const std::vector<int64_t>& firsts) {
  if (!position_.last) return absl::OkStatus();
  const MessageId id = position_.last->id;
  if (id.offset < firsts[id.partition] || id.offset >= ends_[id.partition]) return absl::OkStatus();
  SKEP_ASSIGN_OR_RETURN(const auto probe, Consumer::Open(options_));
  SKEP_RETURN_IF_ERROR(probe->CountPartitions().status());
  SKEP_RETURN_IF_ERROR(probe->Assign({&id, 1}));
  const auto deadline = clock_.MonoNow() + options_.timeout;
  while (clock_.MonoNow() < deadline) {
    const Consumer::Polled& polled = probe->Poll(1);
    SKEP_RETURN_IF_ERROR(polled.error);
    if (!polled.ends.empty()) return absl::OkStatus();
    if (polled.messages.empty()) continue;
    // A later offset means that Kafka's compaction has removed the message.
    const auto found = TopicPosition::Fingerprint::Of(polled.messages.front());
    if (found.id != id || found == position_.last) return absl::OkStatus();
    return OtherTopic(fmt::format(
        "it had another message at offset {} of partition {}", id.offset, id.partition));
  }
  return absl::DeadlineExceededError(
      fmt::format("topic {}: partition {} does not answer", options_.topic, id.partition));
}

std::vector<MessageId> TopicReader::Starts(size_t first_partition) const {
  std::vector<MessageId> starts;
  for (size_t i = first_partition; i < position_.offsets.size(); ++i)
    starts.push_back({static_cast<int32_t>(i), position_.offsets[i]});
  return starts;
}

absl::Status TopicReader::FindNewPartitions() {
  SKEP_ASSIGN_OR_RETURN(const int32_t count, CountPartitions());
  const size_t known = position_.offsets.size();
  if (std::cmp_less_equal(count, known)) return absl::OkStatus();
  position_.offsets.resize(count);
  return consumer_->Assign(Starts(known));
}

absl::StatusOr<std::span<const Message>> TopicReader::Next(size_t most) {
  if (polled_ != nullptr) {
    // The markers of Kafka's transactions take offsets too, and may expire.
    for (const auto& [partition, offset] : polled_->ends)
      position_.offsets[partition] = std::max(position_.offsets[partition], offset);
    SKEP_RETURN_IF_ERROR(polled_->error);
    // The caller may be at the end now, and should not wait to learn it.
    if (!std::exchange(polled_, nullptr)->ends.empty()) return std::span<const Message>();
  }
  polled_ = &consumer_->Poll(most);
  return std::span<const Message>(polled_->messages);
}

void TopicReader::Advance(std::span<const Message> messages) {
  for (const Message& message : messages)
    position_.offsets[message.id.partition] = message.id.offset + 1;
  position_.last = TopicPosition::Fingerprint::Of(messages.back());
}

bool TopicReader::at_end() const {
  return std::equal(ends_.begin(), ends_.end(), position_.offsets.begin(), std::less_equal());
}

int64_t TopicReader::Lag() const {
  int64_t lag = 0;
  for (size_t i = 0; i < position_.offsets.size(); ++i) {
    const int64_t end =
        std::max(consumer_->KnownEnd(static_cast<int32_t>(i)), i < ends_.size() ? ends_[i] : 0);
    lag += std::max<int64_t>(end - position_.offsets[i], 0);
  }
  return lag;
}

}  // namespace skep::kafka
