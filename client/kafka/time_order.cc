#include "client/kafka/time_order.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <queue>

#include "storage/base/status_macros.h"

namespace skep::kafka {
namespace {

// A message that is dated too late would hold back the rest of its partition, so it gets the time
// of what follows it. It is known by a time after `now`, or by two successors that both fit before
// it; a single one may as well be dated back.
std::vector<int64_t> PlausibleTimes(std::span<const Message> messages,
                                    int64_t time_before,
                                    int64_t now) {
  std::vector<int64_t> times(messages.size());
  for (size_t i = times.size(); i-- > 0;) {
    times[i] = messages[i].time.value_or(-1);
    if (i + 1 == times.size() || times[i] <= times[i + 1]) continue;
    const int64_t before = i > 0 ? messages[i - 1].time.value_or(-1) : time_before;
    const bool stands_out =
        i + 2 < times.size() && times[i + 2] < times[i] && before <= times[i + 1];
    if (times[i] > now || stands_out) times[i] = times[i + 1];
  }
  return times;
}

}  // namespace

void TimeOrder::Add(std::span<const MessageId> starts) {
  for (const MessageId& start : starts)
    lanes_.push_back({.received = start.offset, .returned = start.offset});
  round_.ends.resize(lanes_.size());
}

absl::Status TimeOrder::Receive(int32_t partition, bool wait) {
  constexpr size_t kMessagesPerPoll = 16384;
  Lane& lane = lanes_[partition];
  SKEP_RETURN_IF_ERROR(lane.error);
  const Consumer::Polled& polled =
      consumer_.PollPartition(partition, kMessagesPerPoll, wait, lane.waiting.size());
  lane.waiting = polled.messages;
  lane.times =
      PlausibleTimes(lane.waiting, lane.time_before, clock_.Now().time_since_epoch().count());
  lane.error = polled.error;
  if (!lane.waiting.empty())
    lane.received = std::max(lane.received, lane.waiting.back().id.offset + 1);
  for (const MessageId& end : polled.ends) lane.received = std::max(lane.received, end.offset);
  return absl::OkStatus();
}

bool TimeOrder::IsAwaited(int32_t partition) const {
  const Lane& lane = lanes_[partition];
  // A message waits for the two that its time is judged by, however the polls divide them.
  const size_t needed = lane.error.ok() ? 3 : 1;
  return lane.waiting.size() < needed && lane.received < round_.ends[partition];
}

bool TimeOrder::IsReady(int32_t partition) const {
  const Lane& lane = lanes_[partition];
  return !lane.waiting.empty() && lane.waiting.front().id.offset < round_.ends[partition];
}

int64_t TimeOrder::NextTime(int32_t partition) const {
  constexpr std::chrono::milliseconds kClockSkew{5000};
  const Lane& lane = lanes_[partition];
  const int64_t time = lane.times[lane.times.size() - lane.waiting.size()];
  // The successors of a message from the future may not have been received yet.
  const bool hides_others = lane.received < round_.ends[partition] &&
                            time > (round_.time + kClockSkew).time_since_epoch().count();
  return hides_others ? -1 : time;
}

void TimeOrder::Release(size_t most) {
  using Head = std::pair<int64_t, int32_t>;  // a time and its partition
  std::priority_queue<Head, std::vector<Head>, std::greater<>> heads;
  const auto offer = [&](int32_t partition) {
    if (IsReady(partition)) heads.emplace(NextTime(partition), partition);
  };
  for (int32_t i = 0; i < std::ssize(lanes_); ++i) offer(i);
  while (!heads.empty() && polled_.messages.size() < most) {
    const int32_t partition = heads.top().second;
    heads.pop();
    Lane& lane = lanes_[partition];
    polled_.messages.push_back(lane.waiting.front());
    lane.returned = lane.waiting.front().id.offset + 1;
    lane.time_before = lane.waiting.front().time.value_or(-1);
    lane.waiting = lane.waiting.subspan(1);
    if (IsAwaited(partition)) return;  // receiving more would free the messages just taken
    offer(partition);
  }
}

absl::Status TimeOrder::Step(size_t most) {
  constexpr std::chrono::seconds kIdleRound{5};
  int32_t awaited = -1;
  bool has_waiting = false;
  for (int32_t i = 0; i < std::ssize(lanes_); ++i) {
    Lane& lane = lanes_[i];
    if (lane.waiting.empty() || IsAwaited(i)) SKEP_RETURN_IF_ERROR(Receive(i, /*wait=*/false));
    if (IsAwaited(i)) awaited = i;
    has_waiting |= !lane.waiting.empty();
    const int64_t end = lane.waiting.empty() ? lane.received : round_.ends[i];
    if (IsReady(i) || end <= lane.returned) continue;
    polled_.ends.push_back({i, end});
    lane.returned = end;
  }
  if (awaited >= 0) return Receive(awaited, /*wait=*/true);
  Release(most);
  if (!polled_.messages.empty() || !polled_.ends.empty()) return absl::OkStatus();
  if (!has_waiting && clock_.MonoNow() < began_ + kIdleRound) return consumer_.Poll(1).error;
  began_ = clock_.MonoNow();
  const Timestamp time = clock_.Now();
  SKEP_ASSIGN_OR_RETURN(round_.ends, consumer_.Ends(static_cast<int32_t>(lanes_.size())));
  round_.time = time;
  return absl::OkStatus();
}

const Consumer::Polled& TimeOrder::Poll(size_t most) {
  polled_.messages.clear();
  polled_.ends.clear();
  if (polled_.error.ok()) polled_.error = Step(most);
  return polled_;
}

}  // namespace skep::kafka
