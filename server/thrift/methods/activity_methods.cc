#include "server/thrift/methods/activity_methods.h"

#include <array>
#include <set>

#include "proto/wire/base_wire.h"
#include "storage/base/text.h"
#include "storage/model/hive/compaction_properties.h"

#include "proto/skep/v1/compaction_service.pb.h"

namespace skep::thrift {
namespace {

int64_t MillisecondsOf(const google::protobuf::Timestamp& time) {
  return wire::FromProto(time).time_since_epoch().count();
}

hive::LockType::type TypeOfLock(v1::LockKind kind) {
  switch (kind) {
    case v1::LOCK_KIND_SHARED_WRITE:
      return hive::LockType::SHARED_WRITE;
    case v1::LOCK_KIND_EXCL_WRITE:
      return hive::LockType::EXCL_WRITE;
    case v1::LOCK_KIND_EXCLUSIVE:
      return hive::LockType::EXCLUSIVE;
    default:
      return hive::LockType::SHARED_READ;
  }
}

hive::ShowLocksResponseElement ElementOf(const v1::Lock& lock) {
  hive::ShowLocksResponseElement element;
  element.lockid = lock.lock_id();
  element.dbname = lock.resource().database();
  if (!lock.resource().table().empty()) element.__set_tablename(lock.resource().table());
  if (!lock.resource().partition().empty()) element.__set_partname(lock.resource().partition());
  element.state = lock.state() == v1::LOCK_STATE_ACQUIRED ? hive::LockState::ACQUIRED
                                                          : hive::LockState::WAITING;
  element.type = TypeOfLock(lock.kind());
  element.__set_txnid(lock.txn_id());
  element.lastheartbeat = MillisecondsOf(lock.last_heartbeat_time());
  if (lock.has_acquire_time()) element.__set_acquiredat(MillisecondsOf(lock.acquire_time()));
  element.user = lock.user();
  element.hostname = lock.host();
  element.__set_agentInfo(lock.agent());
  element.__set_lockIdInternal(lock.component());
  if (lock.blocked_by_lock_id() != 0) {
    element.__set_blockedByExtId(lock.blocked_by_lock_id());
    element.__set_blockedByIntId(lock.blocked_by_component());
  }
  return element;
}

struct HiveState {
  const char* name;
  const char* letter;
};

HiveState HiveStateOf(v1::CompactionState state) {
  // By v1::CompactionState.
  constexpr std::array<HiveState, 9> kStates = {{{"", ""},
                                                 {"initiated", "i"},
                                                 {"working", "w"},
                                                 {"ready for cleaning", "r"},
                                                 {"succeeded", "s"},
                                                 {"failed", "f"},
                                                 {"did not initiate", "a"},
                                                 {"aborted", "x"},
                                                 {"refused", "c"}}};
  return kStates.at(state);
}

hive::ShowCompactResponseElement ElementOf(const v1::Compaction& compaction) {
  hive::ShowCompactResponseElement element;
  element.dbname = compaction.table().database();
  element.tablename = compaction.table().table();
  if (!compaction.partition().empty()) element.__set_partitionname(compaction.partition());
  element.type = compaction.type() == v1::COMPACTION_TYPE_MINOR   ? hive::CompactionType::MINOR
                 : compaction.type() == v1::COMPACTION_TYPE_MAJOR ? hive::CompactionType::MAJOR
                                                                  : hive::CompactionType::REBALANCE;
  element.state = HiveStateOf(compaction.state()).name;
  element.__set_id(compaction.compaction_id());
  element.__set_initiatorId(compaction.initiator());
  element.__set_poolName(compaction.pool().empty() ? "default" : compaction.pool());
  element.__set_enqueueTime(MillisecondsOf(compaction.enqueue_time()));
  if (!compaction.worker().empty()) element.__set_workerid(compaction.worker());
  if (!compaction.error_message().empty()) element.__set_errorMessage(compaction.error_message());
  if (compaction.has_start_time()) element.__set_start(MillisecondsOf(compaction.start_time()));
  if (compaction.has_commit_time())
    element.__set_commitTime(MillisecondsOf(compaction.commit_time()));
  if (compaction.has_end_time()) element.__set_endTime(MillisecondsOf(compaction.end_time()));
  if (compaction.txn_id() != 0) {
    element.__set_txnId(compaction.txn_id());
    element.__set_hightestTxnId(compaction.highest_write_id());
    element.__set_hightestWriteId(compaction.highest_write_id());
  }
  return element;
}

bool IsWanted(const hive::ShowCompactRequest& wanted,
              const v1::Compaction& compaction,
              const hive::ShowCompactResponseElement& element) {
  const auto fits = [](Text filter, Text value) {
    return filter.empty() || AsciiEqualsIgnoreCase(filter, value);
  };
  return (wanted.id <= 0 || wanted.id == element.id) && fits(wanted.dbName, element.dbname) &&
         fits(wanted.tbName, element.tablename) &&
         (wanted.partName.empty() || wanted.partName == element.partitionname) &&
         fits(wanted.poolName, element.poolName) &&
         (!wanted.__isset.type || wanted.type == element.type) &&
         (fits(wanted.state, element.state) ||
          wanted.state == HiveStateOf(compaction.state()).letter);
}

}  // namespace

void ActivityMethods::get_open_txns_info(hive::GetOpenTxnsInfoResponse& result) {
  v1::ListTransactionsRequest request;
  request.add_states(v1::TRANSACTION_STATE_OPEN);
  request.add_states(v1::TRANSACTION_STATE_ABORTED);
  const auto all = caller_.List<v1::ListTransactionsResponse>(request);
  const auto snapshot = caller_.Call<v1::GetSnapshotResponse>(v1::GetSnapshotRequest());
  result.txn_high_water_mark = snapshot.txns().high_watermark();
  for (const v1::Transaction& txn : all.transactions()) {
    hive::TxnInfo& info = result.open_txns.emplace_back();
    info.id = txn.txn_id();
    info.state =
        txn.state() == v1::TRANSACTION_STATE_OPEN ? hive::TxnState::OPEN : hive::TxnState::ABORTED;
    info.user = txn.user();
    info.hostname = txn.host();
    info.__set_agentInfo(txn.agent());
    info.__set_startedTime(MillisecondsOf(txn.open_time()));
    info.__set_lastHeartbeatTime(MillisecondsOf(txn.last_heartbeat_time()));
  }
}

void ActivityMethods::show_locks(hive::ShowLocksResponse& result,
                                 const hive::ShowLocksRequest& given) {
  v1::ListLocksRequest request;
  request.set_txn_id(given.txnid);
  if (!given.dbname.empty()) {
    request.mutable_resource()->set_database(DatabaseName(given.dbname));
    request.mutable_resource()->set_table(given.tablename);
    request.mutable_resource()->set_partition(given.partname);
  }
  result.__isset.locks = true;
  const auto all = caller_.List<v1::ListLocksResponse>(request);
  for (const v1::Lock& lock : all.locks()) {
    // Hive does not list the locks above the one that is asked for, and needs no database.
    const v1::LockResource& on = lock.resource();
    if ((given.tablename.empty() || AsciiEqualsIgnoreCase(given.tablename, on.table())) &&
        (given.partname.empty() || PartitionName(given.partname) == on.partition()))
      result.locks.push_back(ElementOf(lock));
  }
}

void ActivityMethods::show_compact(hive::ShowCompactResponse& result,
                                   const hive::ShowCompactRequest& given) {
  if (!given.order.empty()) {
    // Apache's pool has the number and the type of CDP's order.
    Unsupported("sort compactions",
                caller_.environment().serve_cloudera
                    ? "leave out ORDER BY, and in Apache Hive also POOL"
                    : "leave out ORDER BY");
  }
  v1::ListCompactionsRequest request;
  if (!given.dbName.empty() && !given.tbName.empty()) {
    if (!caller_.FindTable(given.dbName, given.tbName)) return;
    *request.mutable_table() = NameOf(given.dbName, given.tbName);
  }
  const auto all = caller_.List<v1::ListCompactionsResponse>(request);
  for (auto it = all.compactions().rbegin(); it != all.compactions().rend(); ++it) {
    if (given.limit > 0 && std::ssize(result.compacts) == given.limit) break;
    hive::ShowCompactResponseElement element = ElementOf(*it);
    if (IsWanted(given, *it, element)) result.compacts.push_back(std::move(element));
  }
}

void ActivityMethods::compact2(hive::CompactionResponse& result,
                               const hive::CompactionRequest& given) {
  if (given.type != hive::CompactionType::MAJOR && given.type != hive::CompactionType::MINOR)
    Unsupported("request this type of compaction", "use skepctl compact");
  if (!given.orderByClause.empty() || given.numberOfBuckets > 0)
    Unsupported("give a compaction an order or buckets of its own", "use skepctl compact");
  v1::EnqueueCompactionRequest request;
  for (const auto& [key, value] : given.properties) {
    if (!key.starts_with(kOverridePrefix)) continue;  // it tunes Hive's own jobs
    const std::string name = AsciiLower(key.substr(kOverridePrefix.size()));
    if (!MayCompactionOverride(name))
      Unsupported("give a compaction the property " + Printable(name), "set it on the table");
    (*request.mutable_properties())[name] = value;
  }
  *request.mutable_table() = NameOf(given.dbname, given.tablename);
  request.set_partition(given.partitionname);
  request.set_type(given.type == hive::CompactionType::MAJOR ? v1::COMPACTION_TYPE_MAJOR
                                                             : v1::COMPACTION_TYPE_MINOR);
  request.set_initiator(given.initiatorId);
  request.set_pool(given.poolName);
  const auto response = caller_.Call<v1::EnqueueCompactionResponse>(request);
  result.id = response.compaction_id();
  result.accepted = response.accepted();
  result.state = response.accepted() ? "initiated" : "refused";
  if (!response.accepted()) result.__set_errormessage(response.message());
}

// Impala asks, to learn which of its lists of files are out of date.
void ActivityMethods::get_latest_committed_compaction_info(
    hive::LatestCompactionsResponse& result, const hive::LatestCompactionsRequest& given) {
  if (!caller_.FindTable(given.dbname, given.tablename)) return;
  v1::ListCompactionsRequest request;
  *request.mutable_table() = NameOf(given.dbname, given.tablename);
  const std::set<std::string> wanted(given.partitionnames.begin(), given.partitionnames.end());
  std::set<std::string> seen;
  const auto all = caller_.List<v1::ListCompactionsResponse>(request);
  for (auto it = all.compactions().rbegin(); it != all.compactions().rend(); ++it) {
    if (!it->has_commit_time() || it->compaction_id() <= given.lastCompactionId ||
        (!wanted.empty() && !wanted.contains(it->partition())) ||
        !seen.insert(it->partition()).second)
      continue;
    const hive::ShowCompactResponseElement element = ElementOf(*it);
    hive::CompactionInfoStruct& info = result.compactions.emplace_back();
    info.id = element.id;
    info.dbname = element.dbname;
    info.tablename = element.tablename;
    info.type = element.type;
    if (element.__isset.partitionname) info.__set_partitionname(element.partitionname);
  }
}

void ActivityMethods::abort_Compactions(hive::AbortCompactResponse& result,
                                        const hive::AbortCompactionRequest& given) {
  for (const int64_t id : given.compactionIds) {
    v1::CancelCompactionRequest request;
    request.set_compaction_id(id);
    v1::CancelCompactionResponse response;
    const absl::Status status = caller_.TryCall(request, &response);
    hive::AbortCompactionResponseElement& element = result.abortedcompacts[id];
    element.compactionId = id;
    element.__set_status(status.ok() ? "Success" : "Error");
    element.__set_message(status.ok() ? "the compaction was cancelled" : MessageOf(status));
  }
}

}  // namespace skep::thrift
