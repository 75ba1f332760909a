#include "server/thrift/events/event_reader.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/state/hive/hive_clients.h"
#include "server/state/notifications/encoding.h"

namespace skep::thrift {
namespace {

std::vector<state::Notification> NotificationsIn(const NotificationRow& row) {
  auto notifications = state::DecodeBlock(row.data.bytes);
  if (notifications) return *std::move(notifications);
  Throw<hive::MetaException>(fmt::format(
      "CORRUPT_STORE: events {} to {} are damaged; read the catalog again, and continue after them",
      row.first_id,
      row.first_id + row.count - 1));
}

}  // namespace

void ForEachNotification(Caller& caller,
                         int64_t id,
                         ExpiredEvents expired,
                         absl::FunctionRef<bool(int64_t, state::Notification&)> visit) {
  id = std::max<int64_t>(id, 0);
  int64_t last = INT64_MAX;
  do {
    const std::vector<NotificationRow> rows = Check(caller.Read([&](const state::State& state) {
      last = std::min(last, state.hive_clients().notifications().last_id());
      if (expired == ExpiredEvents::kSkip)
        id = std::max(id, state.hive_clients().notifications().first_id() - 1);
      return state.hive_clients().notifications().RowsAfter(id);
    }));
    for (const NotificationRow& row : rows) {
      int64_t first = row.first_id;
      for (state::Notification& one : NotificationsIn(row)) {
        const int64_t next = first + one.events();
        if (next - 1 > id && !visit(first, one)) return;
        first = next;
      }
      id = row.first_id + row.count - 1;
    }
  } while (id < last);
}

std::vector<state::Notification::Write> CommittedWritesOf(Caller& caller, TxnId txn) {
  const std::vector<NotificationRow> rows = caller.Read([&](const state::State& state) {
    return state.hive_clients().notifications().RowsWithCommitOf(txn);
  });
  for (const NotificationRow& row : rows) {
    for (state::Notification& one : NotificationsIn(row)) {
      if (one.type == state::Notification::Type::kCommitTxn && one.txns.front() == txn)
        return std::move(one.writes);
    }
  }
  return {};
}

}  // namespace skep::thrift
