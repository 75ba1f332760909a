#include "server/monitor/activity.h"

#include "storage/base/log.h"
#include "storage/base/text.h"

namespace skep::monitor {
namespace {

void LogAbort(const state::AbortedEvent& event) {
  const bool expired = event.cause == AbortCause::kTimeout;
  const bool victim = event.cause == AbortCause::kDeadlock;
  const LogLevel level = expired || victim ? LogLevel::kWarn : LogLevel::kDebug;
  if (!LogEnabled(level)) return;
  const auto name_of = [](const state::EventTable& table) { return table.name->ToString(); };
  Log(level,
      expired  ? "txn.lease_expired"
      : victim ? "txn.deadlock_victim"
               : "txn.abort",
      {{"txn_id", event.txn.value()},
       {"cause", AbortCauseName(event.cause)},
       {"tables", JoinText(event.tables, ",", name_of)}});
}

}  // namespace

void Activity::Record(std::span<const state::Event> events) {
  const bool debug = LogEnabled(LogLevel::kDebug);
  for (const state::Event& event : events) {
    if (const auto* open = std::get_if<state::OpenedEvent>(&event)) {
      opened += open->last.value() - open->first.value() + 1;
      for (int64_t id = open->first.value(); debug && id <= open->last.value(); ++id)
        Log(LogLevel::kDebug, "txn.open", {{"txn_id", id}, {"type", TxnTypeName(open->type)}});
    } else if (const auto* commit = std::get_if<state::CommittedEvent>(&event)) {
      if (commit->more) continue;
      ++committed;
      if (debug) Log(LogLevel::kDebug, "txn.commit", {{"txn_id", commit->txn.value()}});
    } else if (const auto* abort = std::get_if<state::AbortedEvent>(&event)) {
      ++aborted[abort->cause];
      LogAbort(*abort);
    } else if (const auto* allocation = std::get_if<state::AllocatedEvent>(&event)) {
      write_ids += std::ssize(allocation->ids);
    } else if (const auto* compaction = std::get_if<state::CompactionEvent>(&event)) {
      const CompactionRow& row = *compaction->row;
      ++compactions[row.state];
      if (row.state != CompactionState::kReadyForCleaning) continue;
      compacted.copied += row.bytes.copied;
      compacted.rewritten += row.bytes.rewritten;
    }
  }
}

}  // namespace skep::monitor
