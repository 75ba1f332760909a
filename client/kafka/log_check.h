#pragma once

// Whether a topic's partitions are still the logs that a position was read from. A log is cut back
// by an unclean election or a power failure, and to nothing if the topic is created again. Its
// offsets are then given to other messages.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <absl/status/statusor.h>

#include "client/kafka/consumer.h"
#include "client/kafka/topic_position.h"
#include "storage/base/clock.h"

namespace skep::kafka {

struct LogCut {
  std::string evidence;
  // Where the unread messages begin is rarely certain: a message that is no later than those that
  // were read may be new all the same.
  std::optional<int64_t> offset = {};
  int64_t at_most = 0;
};

// A position must have a mark for each partition. Errors: those of Consumer. Thread-compatible.
class LogCheck {
 public:
  // The arguments must outlive the check. `consumer` is only asked for offsets.
  LogCheck(const TopicOptions& options, const Clock& clock, Consumer& consumer)
      : options_(options), clock_(clock), consumer_(consumer) {}

  // By partition.
  absl::StatusOr<std::map<int32_t, LogCut>> FindCuts(const TopicPosition& position,
                                                     const LogBounds& bounds);
  // The same for some partitions, and usually with one request. It misses a cut if the new messages
  // have no later times than the old.
  absl::StatusOr<std::map<int32_t, LogCut>> FindCutsByTime(const TopicPosition& position,
                                                           const std::vector<int32_t>& partitions);
  // Takes the marks that `position` lacks from the logs as they are now.
  absl::Status CompleteMarks(const LogBounds& bounds, TopicPosition* position);

  // Gets consecutive messages of one partition, and whether earlier ones were left out.
  using Visit = std::function<absl::Status(std::span<const Message>, bool cut)>;
  // Reads the last offsets before each partition's end, as far as they have not expired. Of `most`
  // in all, each partition has an equal share, and passes on what it does not need.
  absl::Status ReadBefore(const std::vector<int64_t>& ends, int64_t most, const Visit& visit);

 private:
  using Wanted = std::function<bool(const Message&)>;
  // Gets consecutive messages of one partition, and returns whether it wants more of those.
  using Take = std::function<absl::StatusOr<bool>(std::span<const Message>)>;

  absl::Status Scan(std::vector<MessageId> starts, const Take& take);
  // The first wanted message from each start on, if there is one, with its time as `newest`.
  absl::StatusOr<std::map<int32_t, TopicPosition::Mark>> Probe(std::vector<MessageId> starts,
                                                               const Wanted& wanted);
  // The first message before the position that is too new to have been read, if there is one.
  // The partitions in `matched` are known to be unchanged up to their marks.
  absl::StatusOr<std::map<int32_t, TopicPosition::Mark>> FindUnread(
      const TopicPosition& position,
      const std::vector<int32_t>& partitions,
      const std::set<int32_t>& matched);
  // A cut can take a transaction's marker and leave some of its messages. The partition then seems
  // to end before these, which would be read again if the transaction commits.
  absl::Status CheckNoneReopened(const TopicPosition& position, const LogBounds& bounds);
  absl::StatusOr<std::map<int32_t, LogCut>> CompareMarks(const TopicPosition& position,
                                                         const LogBounds& bounds);
  // Gives an offset to the cuts of partitions in which no old message is left.
  absl::Status LocateWholeCuts(const LogBounds& bounds, std::map<int32_t, LogCut>* cuts);

  const TopicOptions& options_;
  const Clock& clock_;
  Consumer& consumer_;
};

}  // namespace skep::kafka
