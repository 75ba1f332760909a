#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <vector>

#include <absl/status/statusor.h>

#include "server/state/notifications/encoding.h"
#include "storage/model/stored_state.h"

namespace skep::state {

// Numbers events without gaps, and keeps the newest ones. Each write batch stores its events as one
// row. Such rows are soon merged into a compressed one, which then expires as a whole. When all
// have expired, an empty row keeps the next id. Confined to the loop's thread.
class NotificationLog {
 public:
  struct Limits {
    std::chrono::milliseconds retention{0};  // 0: no log is kept
    int64_t max_bytes = 64 << 20;
  };

  explicit NotificationLog(const Limits& limits) : limits_(limits) {}

  bool enabled() const { return limits_.retention.count() > 0; }
  int64_t last_id() const { return open_.first_id + open_.count - 1; }

  void Append(const Notification& notification, Effects& effects);
  // Stores what was appended.
  void Flush(Effects& effects);
  // Ends a write batch that changes something.
  void Seal(Effects& effects);
  void Expire(Timestamp now, Effects& effects);
  // Forgets all events and continues with `next_id`, so that every reader gets an error.
  void Restart(int64_t next_id, Effects& effects);

  // The id of the oldest event that is kept, or else of the next one.
  int64_t first_id() const { return rows_.empty() ? open_.first_id : rows_.begin()->first; }
  // A few rows, of which the first has the event after `id`; none if there is no such event yet.
  // Errors: kWatchTooOld; kInvalidRequest for an id that is still to come; kNotSupported.
  absl::StatusOr<std::vector<NotificationRow>> RowsAfter(int64_t id) const;
  // The rows that may have the transaction's commit.
  std::vector<NotificationRow> RowsWithCommitOf(TxnId txn) const;

  void Load(const StoredState& stored);
  void Store(StoredState& out) const { out.notifications = rows_; }

 private:
  using Rows = std::map<int64_t, NotificationRow>;

  void PutRow(NotificationRow row, Effects& effects);
  void EraseRow(Rows::iterator row, Effects& effects);
  void MergeSmallRows(Effects& effects);

  const Limits limits_;
  Rows rows_;
  int64_t bytes_ = 0;
  int64_t first_small_ = 1;  // the rows from this id on are not compressed
  int64_t small_bytes_ = 0;
  NotificationRow open_{.first_id = 1};  // not stored yet; its data lacks the header
  BlockHeader open_header_;
  bool gap_stored_ = false;
};

}  // namespace skep::state
