#include "server/state/notifications/notification_log.h"

#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "storage/model/errors.h"

namespace skep::state {
namespace {

constexpr int64_t kBlockBytes = 64 << 10;
// An event outlives the retention by at most this fraction of it.
constexpr int kBlocksPerRetention = 16;

int64_t MemoryOf(const NotificationRow& row) {
  constexpr int64_t kMapNodeBytes = 96;
  return kMapNodeBytes + std::ssize(row.data.bytes);
}

BlockHeader HeaderOf(const NotificationRow& row) {
  std::string_view data = row.data.bytes;
  return TakeBlockHeader(data);
}

}  // namespace

void NotificationLog::Append(const Notification& notification, Effects& effects) {
  AppendNotification(notification, open_.data.bytes);
  open_.count += notification.events();
  open_.time = notification.time;
  if (notification.type == Notification::Type::kCommitTxn)
    open_header_.Include(notification.txns.front());
  if (MemoryOf(open_) >= kBlockBytes) Flush(effects);
}

void NotificationLog::Flush(Effects& effects) {
  if (open_.count == 0) return;
  NotificationRow row = std::exchange(open_, {.first_id = last_id() + 1});
  BlockHeader header = std::exchange(open_header_, {});
  header.compressed = MemoryOf(row) >= kBlockBytes;
  if (const auto small = rows_.lower_bound(first_small_); small != rows_.end()) {
    if (small->second.count == 0) {
      EraseRow(small, effects);
    } else if (header.compressed || small_bytes_ >= kBlockBytes ||
               row.time - small->second.time > limits_.retention / kBlocksPerRetention) {
      MergeSmallRows(effects);
    }
  }
  row.data.bytes = EncodeBlock(header, row.data.bytes);
  PutRow(std::move(row), effects);
  while (bytes_ > limits_.max_bytes && rows_.size() > 1) EraseRow(rows_.begin(), effects);
}

void NotificationLog::Seal(Effects& effects) {
  Flush(effects);
  if (enabled() && rows_.empty()) Restart(open_.first_id, effects);
  // Readers must notice the changes that were made while no log was kept.
  if (!enabled() && !rows_.empty() && !std::exchange(gap_stored_, true))
    Restart(open_.first_id + 1, effects);
}

void NotificationLog::Expire(Timestamp now, Effects& effects) {
  while (enabled() && !rows_.empty() && rows_.begin()->second.count > 0 &&
         now - rows_.begin()->second.time > limits_.retention)
    EraseRow(rows_.begin(), effects);
}

void NotificationLog::Restart(int64_t next_id, Effects& effects) {
  while (!rows_.empty()) EraseRow(rows_.begin(), effects);
  open_ = {.first_id = next_id};
  PutRow({.first_id = next_id, .data = {EncodeBlock({}, "")}}, effects);
}

void NotificationLog::PutRow(NotificationRow row, Effects& effects) {
  bytes_ += MemoryOf(row);
  if (HeaderOf(row).compressed) {
    first_small_ = row.first_id + row.count;
  } else {
    small_bytes_ += MemoryOf(row);
  }
  rows_.emplace_hint(rows_.end(), row.first_id, row);
  effects.emplace_back(Put<NotificationRow>{std::move(row)});
}

void NotificationLog::EraseRow(Rows::iterator row, Effects& effects) {
  bytes_ -= MemoryOf(row->second);
  if (row->first >= first_small_) small_bytes_ -= MemoryOf(row->second);
  effects.emplace_back(EraseNotifications{row->first});
  rows_.erase(row);
}

void NotificationLog::MergeSmallRows(Effects& effects) {
  auto row = rows_.lower_bound(first_small_);
  NotificationRow merged{.first_id = row->first};
  BlockHeader header{.compressed = true};
  std::string body;
  while (row != rows_.end()) {
    std::string_view data = row->second.data.bytes;
    const BlockHeader own = TakeBlockHeader(data);
    header.Include(own.lowest_commit);
    header.Include(own.highest_commit);
    body += data;
    merged.count += row->second.count;
    merged.time = row->second.time;
    EraseRow(row++, effects);
  }
  merged.data.bytes = EncodeBlock(header, body);
  PutRow(std::move(merged), effects);
}

absl::StatusOr<std::vector<NotificationRow>> NotificationLog::RowsAfter(int64_t id) const {
  if (!enabled()) {
    return MakeError(ErrorReason::kNotSupported,
                     "this server keeps no notification log; set notifications.retention");
  }
  constexpr std::string_view kAdvice =
      "get the current event id, read the catalog again, and continue from that id";
  if (id > last_id()) {
    return MakeError(ErrorReason::kInvalidRequest,
                     fmt::format("event {} is from another metastore, because the newest one here "
                                 "is {}; {}",
                                 id,
                                 last_id(),
                                 kAdvice));
  }
  const int64_t first = first_id();
  if (id + 1 < first) {
    // The last sentence is Hive's. Doris reloads its catalog when it finds that in an error.
    return MakeError(ErrorReason::kWatchTooOld,
                     fmt::format("the events after {} are gone, and the log now begins after {}: "
                                 "they exceeded notifications.retention or notifications.max_size, "
                                 "or the log was off, or the store was restored; {}. "
                                 "Notification events are missing in the meta store.",
                                 id,
                                 first - 1,
                                 kAdvice));
  }
  std::vector<NotificationRow> found;
  if (id + 1 >= open_.first_id) return found;
  int64_t bytes = 0;
  for (auto row = std::prev(rows_.upper_bound(id + 1)); row != rows_.end() && bytes < kBlockBytes;
       ++row)
    bytes += MemoryOf(found.emplace_back(row->second));
  return found;
}

std::vector<NotificationRow> NotificationLog::RowsWithCommitOf(TxnId txn) const {
  std::vector<NotificationRow> found;
  for (const auto& [id, row] : rows_) {
    const BlockHeader header = HeaderOf(row);
    if (!txn.is_none() && header.lowest_commit <= txn && txn <= header.highest_commit)
      found.push_back(row);
  }
  return found;
}

void NotificationLog::Load(const StoredState& stored) {
  // What was created before the first log counts as an event that is gone.
  if (stored.counters.next_table > TableId(1) || !stored.databases.empty()) open_.first_id = 2;
  for (const auto& [id, row] : stored.notifications) {
    Effects already_stored;
    PutRow(row, already_stored);
    open_.first_id = id + row.count;
  }
}

}  // namespace skep::state
