#include "client/kafka/log_check.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "storage/base/status_macros.h"

namespace skep::kafka {
namespace {

using Mark = TopicPosition::Mark;

bool AnyMessage(const Message& /*message*/) { return true; }

std::vector<MessageId> MarksWithin(const TopicPosition& position, const LogBounds& bounds) {
  std::vector<MessageId> marked;
  for (int32_t i = 0; i < std::ssize(position.offsets); ++i) {
    const int64_t offset = position.marks[i].offset;
    if (offset >= bounds.firsts[i] && offset < bounds.ends[i]) marked.push_back({i, offset});
  }
  return marked;
}

// Queries for the first offset that is newer than each partition's mark.
std::vector<MessageId> TimesAfter(const TopicPosition& position,
                                  const std::vector<int32_t>& partitions) {
  std::vector<MessageId> queries;
  for (const int32_t partition : partitions) {
    const int64_t newest = position.marks[partition].newest;
    if (newest != Mark::kUnknownTime && position.offsets[partition] > 0)
      queries.push_back({partition, std::max<int64_t>(newest + 1, 0)});
  }
  return queries;
}

absl::StatusOr<std::unique_ptr<Consumer>> OpenProbe(const TopicOptions& options,
                                                    std::span<const MessageId> starts) {
  SKEP_ASSIGN_OR_RETURN(auto probe, Consumer::Open(options, {.probing = true}));
  SKEP_RETURN_IF_ERROR(probe->CountPartitions().status());
  SKEP_RETURN_IF_ERROR(probe->Assign(starts));
  return probe;
}

// The most that one of `needs` can get, if none gets more than it needs, and together about
// `total`.
int64_t LargestShare(std::vector<int64_t> needs, int64_t total) {
  std::ranges::sort(needs);
  int64_t share = 0;
  for (size_t i = 0; i < needs.size(); ++i) {
    share = total / static_cast<int64_t>(needs.size() - i) + 1;
    if (needs[i] >= share) break;
    total -= needs[i];
  }
  return share;
}

}  // namespace

absl::Status LogCheck::Scan(std::vector<MessageId> starts, const Take& take) {
  constexpr size_t kMessagesPerPoll = 4096;
  if (starts.empty()) return absl::OkStatus();
  std::ranges::sort(starts);
  std::set<int32_t> open;
  for (const MessageId& start : starts) open.insert(start.partition);
  SKEP_ASSIGN_OR_RETURN(const auto probe, OpenProbe(options_, starts));
  for (MonoTime answered = clock_.MonoNow(); !open.empty();) {
    if (clock_.MonoNow() >= answered + options_.timeout) {
      return absl::DeadlineExceededError(
          fmt::format("topic {}: partition {} does not answer", options_.topic, *open.begin()));
    }
    const Consumer::Polled& polled = probe->Poll(kMessagesPerPoll);
    SKEP_RETURN_IF_ERROR(polled.error);
    for (auto next = polled.messages.begin(); next != polled.messages.end();) {
      const auto first = next;
      const int32_t partition = first->id.partition;
      while (next != polled.messages.end() && next->id.partition == partition) ++next;
      if (!open.contains(partition)) continue;
      SKEP_ASSIGN_OR_RETURN(const bool wants_more, take({first, next}));
      if (!wants_more) open.erase(partition);
      answered = clock_.MonoNow();
    }
    for (const MessageId& end : polled.ends) open.erase(end.partition);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::map<int32_t, Mark>> LogCheck::Probe(std::vector<MessageId> starts,
                                                        const Wanted& wanted) {
  std::map<int32_t, Mark> found;
  SKEP_RETURN_IF_ERROR(Scan(std::move(starts), [&](std::span<const Message> messages) {
    const auto message = std::ranges::find_if(messages, wanted);
    if (message == messages.end()) return true;
    found[message->id.partition] = {message->id.offset,
                                    TopicPosition::Fingerprint::Of(*message).checksum,
                                    message->time.value_or(-1)};
    return false;
  }));
  return found;
}

absl::Status LogCheck::ReadBefore(const std::vector<int64_t>& ends,
                                  int64_t most,
                                  const Visit& visit) {
  const auto count = static_cast<int32_t>(ends.size());
  SKEP_ASSIGN_OR_RETURN(const LogBounds bounds, consumer_.Bounds(count));
  std::vector<int64_t> lengths(count);
  for (int32_t i = 0; i < count; ++i) lengths[i] = std::max<int64_t>(ends[i] - bounds.firsts[i], 0);
  const int64_t share = LargestShare(std::move(lengths), most);
  std::vector<MessageId> starts;
  for (int32_t i = 0; i < count; ++i) {
    if (bounds.firsts[i] < ends[i])
      starts.push_back({i, std::max(bounds.firsts[i], ends[i] - share)});
  }
  return Scan(starts, [&](std::span<const Message> messages) -> absl::StatusOr<bool> {
    const int32_t partition = messages[0].id.partition;
    const int64_t end = ends[partition];
    const auto beyond = std::ranges::partition_point(
        messages, [&](const Message& message) { return message.id.offset < end; });
    if (beyond != messages.begin())
      SKEP_RETURN_IF_ERROR(
          visit({messages.begin(), beyond}, end - share > bounds.firsts[partition]));
    return messages.back().id.offset + 1 < end;
  });
}

absl::StatusOr<std::map<int32_t, Mark>> LogCheck::FindUnread(const TopicPosition& position,
                                                             const std::vector<int32_t>& partitions,
                                                             const std::set<int32_t>& matched) {
  const auto is_ahead = [&](const MessageId& id) {
    return id.offset >= position.offsets[id.partition];
  };
  SKEP_ASSIGN_OR_RETURN(
      auto starts, consumer_.OffsetsAtTimes(TimesAfter(position, partitions), options_.timeout));
  for (auto& [partition, offset] : starts) {
    if (matched.contains(partition))
      offset = std::max(offset, position.marks[partition].offset + 1);
  }
  std::erase_if(starts, is_ahead);
  // The brokers' answer may be an aborted message or a marker, which says nothing.
  const auto is_new = [&](const Message& message) {
    return is_ahead(message.id) ||
           message.time.value_or(-1) > position.marks[message.id.partition].newest;
  };
  SKEP_ASSIGN_OR_RETURN(auto found, Probe(starts, is_new));
  std::erase_if(found,
                [&](const auto& entry) { return is_ahead({entry.first, entry.second.offset}); });
  return found;
}

absl::Status LogCheck::CheckNoneReopened(const TopicPosition& position, const LogBounds& bounds) {
  std::vector<MessageId> ends;
  for (int32_t i = 0; i < std::ssize(position.offsets); ++i) {
    if (position.marks[i].offset >= bounds.ends[i] && !consumer_.aside().contains(i))
      ends.push_back({i, bounds.ends[i]});
  }
  if (ends.empty()) return absl::OkStatus();
  TopicOptions uncommitted = options_;
  uncommitted.config["isolation.level"] = "read_uncommitted";
  LogCheck check(uncommitted, clock_, consumer_);
  SKEP_ASSIGN_OR_RETURN(const auto hidden, check.Probe(ends, AnyMessage));
  for (const auto& [partition, message] : hidden) {
    if (message.newest > position.marks[partition].newest) continue;
    return absl::DeadlineExceededError(fmt::format(
        "topic {}: partition {} was cut back within a transaction of Kafka, which is open from "
        "offset {}. Wait for its end, or abort it with kafka-transactions.sh",
        options_.topic,
        partition,
        message.offset));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::map<int32_t, LogCut>> LogCheck::FindCuts(const TopicPosition& position,
                                                             const LogBounds& bounds) {
  SKEP_RETURN_IF_ERROR(CheckNoneReopened(position, bounds));
  SKEP_ASSIGN_OR_RETURN(auto cuts, CompareMarks(position, bounds));
  SKEP_RETURN_IF_ERROR(LocateWholeCuts(bounds, &cuts));
  return cuts;
}

absl::StatusOr<std::map<int32_t, LogCut>> LogCheck::CompareMarks(const TopicPosition& position,
                                                                 const LogBounds& bounds) {
  const auto count = static_cast<int32_t>(position.offsets.size());
  SKEP_ASSIGN_OR_RETURN(const auto present, Probe(MarksWithin(position, bounds), AnyMessage));
  std::map<int32_t, LogCut> cuts;
  std::vector<int32_t> doubtful;
  std::set<int32_t> matched;
  for (int32_t i = 0; i < count; ++i) {
    if (consumer_.aside().contains(i)) continue;
    const Mark& mark = position.marks[i];
    const int64_t next = position.offsets[i];
    // A later offset means that Kafka's compaction has removed the message.
    const bool is_there = present.contains(i) && present.at(i).offset == mark.offset;
    if (is_there && present.at(i).checksum == mark.checksum) matched.insert(i);
    if (is_there && !matched.contains(i)) {
      cuts[i].evidence = fmt::format("had another message at offset {}", mark.offset);
      cuts[i].at_most = mark.offset;
    } else if (next > bounds.ends[i]) {
      cuts[i].evidence =
          fmt::format("was read up to offset {}, and now ends at {}", next, bounds.ends[i]);
      cuts[i].at_most = bounds.ends[i];
    } else if (next <= bounds.firsts[i] || (is_there && mark.offset + 1 == next)) {
      continue;
    }
    doubtful.push_back(i);
  }
  SKEP_ASSIGN_OR_RETURN(const auto unread, FindUnread(position, doubtful, matched));
  for (const auto& [partition, message] : unread) {
    const LogCut found{.evidence = fmt::format("has a new message at offset {}", message.offset),
                       .at_most = bounds.ends[partition]};
    LogCut& cut = cuts.try_emplace(partition, found).first->second;
    cut.at_most = std::min(cut.at_most, message.offset);
  }
  for (auto& [partition, cut] : cuts) {
    if (matched.contains(partition)) cut.offset = position.marks[partition].offset + 1;
  }
  return cuts;
}

absl::Status LogCheck::LocateWholeCuts(const LogBounds& bounds, std::map<int32_t, LogCut>* cuts) {
  std::vector<MessageId> starts;
  for (auto& [partition, cut] : *cuts) {
    if (cut.offset) continue;
    if (cut.at_most == bounds.firsts[partition]) {
      cut.offset = cut.at_most;
    } else {
      starts.push_back({partition, bounds.firsts[partition]});
    }
  }
  // The first offsets may be those of markers, or of messages that compaction has removed.
  SKEP_ASSIGN_OR_RETURN(const auto firsts, Probe(starts, AnyMessage));
  for (const auto& [partition, first] : firsts) {
    LogCut& cut = cuts->at(partition);
    if (first.offset >= cut.at_most) cut.offset = bounds.firsts[partition];
  }
  return absl::OkStatus();
}

absl::StatusOr<std::map<int32_t, LogCut>> LogCheck::FindCutsByTime(
    const TopicPosition& position, const std::vector<int32_t>& partitions) {
  constexpr std::chrono::milliseconds kPatience{3000};  // a commit is waiting
  SKEP_ASSIGN_OR_RETURN(const auto newer,
                        consumer_.OffsetsAtTimes(TimesAfter(position, partitions),
                                                 std::min(options_.timeout, kPatience)));
  const bool is_doubtful = std::ranges::any_of(newer, [&](const MessageId& id) {
    const int64_t marked = position.marks[id.partition].offset;
    return id.offset < (marked >= 0 ? marked + 1 : position.offsets[id.partition]);
  });
  if (!is_doubtful) return std::map<int32_t, LogCut>();
  SKEP_ASSIGN_OR_RETURN(const LogBounds bounds,
                        consumer_.Bounds(static_cast<int32_t>(position.offsets.size())));
  return FindCuts(position, bounds);
}

absl::Status LogCheck::CompleteMarks(const LogBounds& bounds, TopicPosition* position) {
  std::vector<MessageId> lasts;
  std::vector<int32_t> unsure;
  for (int32_t i = 0; i < std::ssize(position->offsets); ++i) {
    if (position->marks[i].newest != Mark::kUnknownTime || consumer_.aside().contains(i)) continue;
    position->marks[i].newest = -1;
    if (position->offsets[i] <= bounds.firsts[i]) continue;
    lasts.push_back({i, position->offsets[i] - 1});
    unsure.push_back(i);
  }
  SKEP_ASSIGN_OR_RETURN(const auto found, Probe(lasts, AnyMessage));
  for (const auto& [partition, mark] : found) {
    if (mark.offset < position->offsets[partition]) position->marks[partition] = mark;
  }
  // Times need not rise with the offsets, so the last message's may not be the latest.
  for (const int64_t later : {clock_.Now().time_since_epoch().count(), Mark::kUnknownTime}) {
    SKEP_ASSIGN_OR_RETURN(
        const auto newer,
        consumer_.OffsetsAtTimes(TimesAfter(*position, unsure), options_.timeout));
    unsure.clear();
    for (const auto& [partition, offset] : newer) {
      if (offset >= position->offsets[partition]) continue;
      position->marks[partition].newest = later;
      unsure.push_back(partition);
    }
  }
  return absl::OkStatus();
}

}  // namespace skep::kafka
