#pragma once

// Kafka orders messages only within a partition, and a key moves to another one when partitions are
// added. So a merge takes the messages of all partitions in the order of their times.
//
// That is done in rounds. A round has the messages that the topic had at its start, so it is known
// for which partitions to wait.

#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "client/kafka/consumer.h"
#include "storage/base/clock.h"

namespace skep::kafka {

// Thread-compatible.
class TimeOrder {
 public:
  struct Round {
    Timestamp time;             // before the ends were asked for
    std::vector<int64_t> ends;  // by partition
  };

  // `consumer` has a queue for each partition. It and `clock` must outlive this.
  TimeOrder(Consumer& consumer, const Clock& clock, Round first)
      : consumer_(consumer), clock_(clock), round_(std::move(first)), began_(clock.MonoNow()) {}

  // The next partitions, which the consumer has been assigned.
  void Add(std::span<const MessageId> starts);
  // As Consumer::Poll. Each partition's messages keep their order.
  const Consumer::Polled& Poll(size_t most);
  // A call that returns the last of a round does not begin the next.
  const Round& round() const { return round_; }

 private:
  struct Lane {
    std::span<const Message> waiting;
    std::vector<int64_t> times = {};  // to order by; the last ones are those of `waiting`
    int64_t time_before = -1;         // of the message before `waiting`
    int64_t received = 0;             // the offset up to which the consumer has reported
    int64_t returned = 0;             // and up to which Poll has
    absl::Status error;               // that came after `waiting`
  };

  absl::Status Receive(int32_t partition, bool wait);
  bool IsAwaited(int32_t partition) const;
  bool IsReady(int32_t partition) const;
  int64_t NextTime(int32_t partition) const;
  absl::Status Step(size_t most);
  void Release(size_t most);

  Consumer& consumer_;
  const Clock& clock_;
  Round round_;
  MonoTime began_;
  std::vector<Lane> lanes_;  // by partition
  Consumer::Polled polled_;
};

}  // namespace skep::kafka
