#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/kafka/message.h"
#include "client/kafka/options.h"

// NOLINTBEGIN(readability-identifier-naming): librdkafka's
struct rd_kafka_s;
struct rd_kafka_topic_s;
struct rd_kafka_queue_s;
struct rd_kafka_message_s;
// NOLINTEND(readability-identifier-naming)

namespace skep::kafka {

// Reads chosen partitions of one topic. It joins no group and stores no offset. Errors:
// DEADLINE_EXCEEDED if a later attempt may succeed. Thread-compatible.
class Consumer {
 public:
  // Valid until the next Poll.
  struct Polled {
    std::vector<Message> messages;
    std::vector<MessageId> ends;  // where partitions have no more for now
    absl::Status error;           // that came after these
  };
  enum class Bound { kFirst, kEnd };

  // `options` must outlive the consumer.
  static absl::StatusOr<std::unique_ptr<Consumer>> Open(const TopicOptions& options);
  ~Consumer();
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;

  absl::StatusOr<int32_t> CountPartitions();
  // After CountPartitions.
  std::string ClusterId() const;
  // By partition. The end is that of the messages whose transactions have ended.
  absl::StatusOr<std::vector<int64_t>> Offsets(Bound bound, int32_t partitions);
  // As of the last fetch; negative before the first.
  int64_t KnownEnd(int32_t partition) const;

  // Adds partitions. None is ever taken away: librdkafka 2.0 aborts if it is destroyed while it is
  // still stopping one.
  absl::Status Assign(std::span<const MessageId> starts);
  // Waits a tenth of a second at most.
  const Polled& Poll(size_t most);

 private:
  explicit Consumer(const TopicOptions& options) : options_(options) {}
  absl::Status Start();
  absl::Status Failure(int code, const std::string& detail = "");
  void ReleaseMessages();
  void WakeFetchers();

  const TopicOptions& options_;
  rd_kafka_s* client_ = nullptr;
  rd_kafka_topic_s* topic_ = nullptr;
  rd_kafka_queue_s* queue_ = nullptr;
  std::vector<rd_kafka_message_s*> held_;
  Polled polled_;
  std::vector<MessageId> one_per_leader_;
  size_t bytes_since_wake_ = 0;
  std::string last_error_;  // of a connection
  bool refused_ = false;    // by TLS or SASL
};

}  // namespace skep::kafka
