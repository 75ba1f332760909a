#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include <absl/status/statusor.h>

#include "client/kafka/consumer.h"
#include "client/kafka/topic_position.h"
#include "storage/base/clock.h"

namespace skep::kafka {

// Reads all partitions of a topic from a position, and keeps that up to date. Errors: those of
// Consumer, DATA_LOSS if messages after the position are gone, and SetupError for another topic.
// Thread-compatible.
class TopicReader {
 public:
  // `options` and `clock` must outlive the reader.
  static absl::StatusOr<std::unique_ptr<TopicReader>> Open(const TopicOptions& options,
                                                           const Clock& clock,
                                                           TopicPosition stored);

  // After the messages that were passed to Advance.
  const TopicPosition& position() const { return position_; }
  // Whether the position has reached the ends that the partitions had at Open.
  bool at_end() const;
  int64_t Lag() const;

  // At most `most`, and perhaps none. All must be passed to Advance before the next call.
  absl::StatusOr<std::span<const Message>> Next(size_t most);
  void Advance(std::span<const Message> messages);
  // Starts to read those that the topic has gained.
  absl::Status FindNewPartitions();

 private:
  TopicReader(const TopicOptions& options, const Clock& clock, TopicPosition stored)
      : options_(options), clock_(clock), position_(std::move(stored)) {}
  absl::Status Start();
  // Applies --skip-to, and describes what that gives up.
  absl::StatusOr<std::string> Skip();
  absl::StatusOr<int32_t> CountPartitions();
  absl::Status CheckOffsets(const std::vector<int64_t>& firsts) const;
  absl::Status CheckLastMessage(const std::vector<int64_t>& firsts);
  absl::Status OtherTopic(const std::string& evidence) const;
  std::vector<MessageId> Starts(size_t first_partition) const;

  const TopicOptions& options_;
  const Clock& clock_;
  TopicPosition position_;
  std::vector<int64_t> ends_;  // at Open
  std::unique_ptr<Consumer> consumer_;
  const Consumer::Polled* polled_ = nullptr;  // by the last Next
};

}  // namespace skep::kafka
