#include "server/metastore/claim_steps.h"

#include <unistd.h>

#include <algorithm>

#include <absl/time/time.h>

#include "server/metastore/requests.h"
#include "storage/base/log.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/user_name.h"
#include "storage/model/errors.h"
#include "storage/model/hive/row_order.h"

namespace skep::metastore {
namespace {

constexpr std::chrono::milliseconds kDefaultTxnTimeout = std::chrono::seconds(300);
// Also how long a cancelled compaction may keep running.
constexpr std::chrono::milliseconds kMaxHeartbeatInterval = std::chrono::seconds(10);

std::chrono::milliseconds ParseTimeout(const std::string& text) {
  absl::Duration timeout;
  if (!absl::ParseDuration(text, &timeout) && !absl::ParseDuration(text + "s", &timeout)) {
    return kDefaultTxnTimeout;
  }
  return absl::ToChronoMilliseconds(timeout);
}

}  // namespace

std::chrono::milliseconds MetastoreConfig::HeartbeatInterval() const {
  return std::min(txn_timeout / 4, kMaxHeartbeatInterval);
}

absl::StatusOr<MetastoreConfig> ReadConfig(hive::MetastoreClient& client,
                                           const MetastoreConfig& before) {
  MetastoreConfig config;
  SKEP_ASSIGN_OR_RETURN(config.version, client.Version());
  SKEP_ASSIGN_OR_RETURN(const auto timeout, client.ConfigValue("metastore.txn.timeout", ""));
  config.txn_timeout = ParseTimeout(timeout);
  SKEP_ASSIGN_OR_RETURN(config.run_as, client.ConfigValue("metastore.compactor.run.as.user", ""));
  SKEP_ASSIGN_OR_RETURN(const auto insert_only,
                        client.ConfigValue("hive.compactor.compact.insert.only", "true"));
  config.compacts_insert_only = !AsciiEqualsIgnoreCase(insert_only, "false");
  if (config.version != before.version) {
    Log(LogLevel::kInfo,
        "metastore.connected",
        {{"version", config.version}, {"txn_timeout_ms", config.txn_timeout.count()}});
  }
  return config;
}

absl::StatusOr<Target> ResolveRequest(hive::MetastoreClient& client,
                                      const MetastoreConfig& config,
                                      const hive::CompactionInfoStruct& info) {
  SKEP_ASSIGN_OR_RETURN(Target target,
                        FindTarget(client, {info.dbname, info.tablename}, info.partitionname));
  SKEP_RETURN_IF_ERROR(CheckCompactable(target, info));
  if (target.table.kind == TableKind::kInsertOnly && !config.compacts_insert_only) {
    return MakeError(ErrorReason::kOperationNotAllowed,
                     "the table is insert-only, and hive.compactor.compact.insert.only is false");
  }
  SKEP_ASSIGN_OR_RETURN(const Properties overrides, ParseRequestProperties(info.properties));
  constexpr std::string_view kTableProperty = "tblprops.";
  for (const auto& [key, value] : overrides) {
    if (key.starts_with("tblprops.orc.")) {
      target.table.properties[key.substr(kTableProperty.size())] = value;
    }
  }
  return target;
}

absl::StatusOr<std::string> RunAsUser(fs::FileSystem& fs,
                                      const MetastoreConfig& config,
                                      const std::string& directory) {
  if (!config.run_as.empty()) return config.run_as;
  absl::StatusOr<std::string> owner = fs.Owner(directory);
  if (owner.ok()) return owner;
  // The merge reports a missing directory.
  if (absl::IsUnimplemented(owner.status()) || absl::IsNotFound(owner.status())) {
    return UserName(::geteuid());
  }
  // Not UNAVAILABLE, which would mean that the metastore is.
  return MakeError(ErrorReason::kOperationNotAllowed,
                   "cannot find the directory's owner: " + MessageOf(owner.status()));
}

absl::StatusOr<bool> TryLock(hive::MetastoreClient& client,
                             const hive::CompactionInfoStruct& info,
                             const hive::OpenTxnRequest& owner,
                             TxnId txn) {
  const bool rebalance = info.type == hive::CompactionType::REBALANCE;
  hive::LockComponent component;
  component.__set_type(rebalance ? hive::LockType::EXCL_WRITE : hive::LockType::SHARED_READ);
  component.__set_operationType(rebalance ? hive::DataOperationType::UPDATE
                                          : hive::DataOperationType::SELECT);
  component.__set_level(info.partitionname.empty() ? hive::LockLevel::TABLE
                                                   : hive::LockLevel::PARTITION);
  component.__set_dbname(info.dbname);
  component.__set_tablename(info.tablename);
  if (!info.partitionname.empty()) component.__set_partitionname(info.partitionname);
  component.__set_isTransactional(true);
  hive::LockRequest request;
  request.__set_component({component});
  request.__set_txnid(txn.value());
  request.__set_user(owner.user);
  request.__set_hostname(owner.hostname);
  request.__set_agentInfo(owner.agentInfo);
  SKEP_ASSIGN_OR_RETURN(const hive::LockResponse lock, client.Lock(request));
  return lock.state == hive::LockState::ACQUIRED;
}

absl::StatusOr<state::ClaimedCompaction> MakeClaim(hive::MetastoreClient& client,
                                                   const hive::CompactionInfoStruct& info,
                                                   const Target& target,
                                                   TxnId txn) {
  state::ClaimedCompaction claimed{.table = target.table};
  SKEP_ASSIGN_OR_RETURN(claimed.txns, client.GetTxns());
  claimed.txns.own = txn;
  claimed.txns.CutAt(txn);
  SKEP_ASSIGN_OR_RETURN(claimed.write_ids, client.GetWriteIds(target.table.name, claimed.txns));
  claimed.row.txn = txn;
  claimed.row.id = CompactionId(info.id);
  claimed.row.name = target.table.name;
  claimed.row.type = TypeOf(info.type);
  claimed.row.highest_write_id = WriteId(claimed.write_ids.ForCompactor().ids.high);
  if (claimed.row.type == CompactionType::kRebalance) claimed.row.buckets = info.numberOfBuckets;
  if (!info.orderByClause.empty())
    claimed.table.properties[std::string(kRebalanceOrderProperty)] = info.orderByClause;
  if (PartitionDirectory(target.table.location, target.partition) == target.directory) {
    claimed.row.partition = target.partition;
  } else {  // a partition with a location of its own is compacted like a table
    claimed.table.location = target.directory;
  }
  return claimed;
}

absl::Status LostIfEnded(const absl::Status& status) {
  const ErrorReason reason = ReasonOf(status);
  if (reason != ErrorReason::kTxnAborted && reason != ErrorReason::kNoSuchTxn) return status;
  return MakeError(ErrorReason::kOperationNotAllowed,
                   "the compaction's transaction was aborted: " + MessageOf(status));
}

}  // namespace skep::metastore
