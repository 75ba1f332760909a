#include "client/cli/output/hive_output.h"

#include <vector>

#include "client/cli/output/reply.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

constexpr char kNull[] = "NULL";
constexpr char kNoValue[] = " --- ";
constexpr char kNotBlocked[] = "            ";  // twelve blanks

std::string Row(const std::vector<std::string>& cells) { return JoinText(cells, "\t") + "\n"; }

std::string Millis(const google::protobuf::Timestamp& field, const std::string& absent) {
  const std::optional<Timestamp> time = TimeOf(field);
  return time.has_value() ? std::to_string(time->time_since_epoch().count()) : absent;
}

std::string Or(std::string text, const std::string& absent) { return text.empty() ? absent : text; }

std::string ExtId(int64_t lock, int64_t component) {
  return std::to_string(lock) + "." + std::to_string(component);
}

std::string LockStateWord(const v1::Lock& lock) {
  return lock.state() == v1::LOCK_STATE_ABORTED ? "ABORT" : EnumWord(lock.state());
}

std::string CompactionStateWord(const v1::Compaction& compaction) {
  if (compaction.state() == v1::COMPACTION_STATE_NOT_INITIATED) return "did not initiate";
  if (compaction.state() == v1::COMPACTION_STATE_CANCELLED) return "aborted";
  return LowerWords(EnumWord(compaction.state()));
}

// "host-thread": host names may hold hyphens, thread names do not.
std::string HostOf(const std::string& id) { return Or(id.substr(0, id.rfind('-')), kNoValue); }
std::string ThreadOf(const std::string& id) {
  const size_t hyphen = id.rfind('-');
  return hyphen == std::string::npos ? kNoValue : Or(id.substr(hyphen + 1), kNoValue);
}

}  // namespace

std::string HiveTransactions(const v1::ListTransactionsResponse& reply) {
  std::string text = Row({"Transaction ID",
                          "Transaction State",
                          "Started Time",
                          "Last Heartbeat Time",
                          "User",
                          "Hostname"});
  for (const auto& txn : reply.transactions()) {
    text += Row({std::to_string(txn.txn_id()),
                 EnumWord(txn.state()),
                 Millis(txn.open_time(), "0"),
                 Millis(txn.last_heartbeat_time(), "0"),
                 txn.user(),
                 txn.host()});
  }
  return text;
}

std::string HiveLocks(const v1::ListLocksResponse& reply) {
  std::string text = Row({"Lock ID",
                          "Database",
                          "Table",
                          "Partition",
                          "State",
                          "Blocked By",
                          "Type",
                          "Transaction ID",
                          "Last Heartbeat",
                          "Acquired At",
                          "User",
                          "Hostname",
                          "Agent Info"});
  for (const auto& lock : reply.locks()) {
    const auto& resource = lock.resource();
    const int64_t blocker = lock.blocked_by_lock_id();
    text += Row({ExtId(lock.lock_id(), lock.component()),
                 resource.database(),
                 Or(resource.table(), kNull),
                 Or(resource.partition(), kNull),
                 LockStateWord(lock),
                 blocker == 0 ? kNotBlocked : ExtId(blocker, lock.blocked_by_component()),
                 EnumWord(lock.kind()),
                 Or(IdOrNothing(lock.txn_id()), kNull),
                 Millis(lock.last_heartbeat_time(), "0"),
                 Millis(lock.acquire_time(), kNull),
                 lock.user(),
                 lock.host(),
                 Or(lock.agent(), kNull)});
  }
  return text;
}

std::string HiveCompactions(const v1::ListCompactionsResponse& reply) {
  std::string text =
      Row({"CompactionId", "Database",    "Table",         "Partition",      "Type",
           "State",        "Worker host", "Worker",        "Enqueue Time",   "Start Time",
           "Duration(ms)", "HadoopJobId", "Error message", "Initiator host", "Initiator",
           "Pool name",    "TxnId",       "Next TxnId",    "Commit Time",    "Highest WriteId"});
  for (const auto& compaction : reply.compactions()) {
    const auto& table = compaction.table();
    const std::optional<Timestamp> start = TimeOf(compaction.start_time());
    const std::optional<Timestamp> end = TimeOf(compaction.end_time());
    const bool lasted = start.has_value() && end.has_value();
    text += Row({std::to_string(compaction.compaction_id()),
                 table.database(),
                 table.table(),
                 Or(compaction.partition(), kNoValue),
                 EnumWord(compaction.type()),
                 CompactionStateWord(compaction),
                 HostOf(compaction.worker()),
                 ThreadOf(compaction.worker()),
                 Millis(compaction.enqueue_time(), kNoValue),
                 Millis(compaction.start_time(), kNoValue),
                 lasted ? std::to_string((*end - *start).count()) : kNoValue,
                 "None",
                 Or(compaction.error_message(), kNoValue),
                 HostOf(compaction.initiator()),
                 ThreadOf(compaction.initiator()),
                 Or(compaction.pool(), kNoValue),
                 Or(IdOrNothing(compaction.txn_id()), kNoValue),
                 kNoValue,
                 Millis(compaction.commit_time(), kNoValue),
                 Or(IdOrNothing(compaction.highest_write_id()), kNoValue)});
  }
  return text;
}

}  // namespace skep::cli
