#include "server/access/request_check.h"

#include <fmt/format.h>

#include "server/access/named_databases.h"
#include "server/state/catalog/catalog.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep::access {

absl::Status Denied(const Identity& caller, Role role, std::string_view action) {
  if (caller.method == "read-only") {
    return MakeError(ErrorReason::kPermissionDenied,
                     "the warehouse is in a read-only directory; to change it, open a copy that "
                     "you may write",
                     {{"user", std::string(caller.user)}, {"role", std::string(RoleName(role))}});
  }
  return MakeError(
      ErrorReason::kPermissionDenied,
      fmt::format(
          "user {} (role: {}) may not {}; that needs the {} role, which an operator can grant",
          caller.user,
          caller.roles.ToString(),
          action,
          RoleName(role)),
      {{"user", std::string(caller.user)}, {"role", std::string(RoleName(role))}});
}

absl::Status RequestCheck::Needs(Role role, std::string_view action) {
  audited_ |= role == Role::kOperator;
  return caller_.roles.Has(role) ? absl::OkStatus() : Denied(caller_, role, action);
}

absl::Status RequestCheck::NeedsOn(const std::string& database,
                                   Role role,
                                   std::string_view action) {
  if (caller_.grants.empty()) return Needs(role, action);
  audited_ |= role == Role::kOperator;
  if (caller_.Has(role, database)) return absl::OkStatus();
  return Denied(caller_, role, fmt::format("{} in the database {}", action, Printable(database)));
}

absl::Status RequestCheck::CheckOwner(const std::optional<state::State::Owner>& owner,
                                      std::string_view kind,
                                      int64_t id) {
  if (!owner || (!owner->is_compaction && owner->user == caller_.user)) return absl::OkStatus();
  return Needs(Role::kOperator,
               fmt::format("use {} {}, which belongs to {}",
                           kind,
                           id,
                           owner->is_compaction ? "a compaction" : owner->user));
}

absl::Status RequestCheck::OwnsTxn(int64_t txn) {
  if (!verified()) return absl::OkStatus();
  return CheckOwner(state_.OwnerOf(TxnId(txn)), "transaction", txn);
}

absl::Status RequestCheck::OwnsTxns(const google::protobuf::RepeatedField<int64_t>& txns) {
  for (const int64_t txn : txns) SKEP_RETURN_IF_ERROR(OwnsTxn(txn));
  return absl::OkStatus();
}

absl::Status RequestCheck::OwnsLock(int64_t lock) {
  if (!verified()) return absl::OkStatus();
  return CheckOwner(state_.OwnerOf(LockId(lock)), "lock", lock);
}

// These calls name a transaction by its source, and choose write ids.
absl::Status RequestCheck::CheckReplication(const std::string& policy) {
  if (policy.empty() || caller_.roles.Has(Role::kOperator)) return absl::OkStatus();
  return Denied(caller_, Role::kOperator, "replicate transactions");
}

absl::Status RequestCheck::CheckLocks(
    const google::protobuf::RepeatedPtrField<v1::LockComponent>& locks) {
  for (const v1::LockComponent& lock : locks) {
    if (lock.kind() != v1::LOCK_KIND_SHARED_READ ||
        lock.operation() != v1::WRITE_OPERATION_UNSPECIFIED)
      SKEP_RETURN_IF_ERROR(NeedsOn(DatabaseOfLock(lock), Role::kWriter, "take a write lock"));
  }
  return absl::OkStatus();
}

absl::Status RequestCheck::Check(v1::OpenTransactionsRequest& request) {
  if (verified()) request.set_user(std::string(caller_.user));
  // HiveServer2 opens an ordinary transaction for a query too.
  if (caller_.method == "delegation" && !caller_.HasAnywhere(Role::kWriter))
    request.set_type(v1::TRANSACTION_TYPE_READ_ONLY);
  if (request.type() != v1::TRANSACTION_TYPE_READ_ONLY && !caller_.HasAnywhere(Role::kWriter))
    SKEP_RETURN_IF_ERROR(Needs(Role::kWriter, "open a transaction that is not READ ONLY"));
  return CheckReplication(request.replication_policy());
}

absl::Status RequestCheck::Check(v1::BeginTransactionRequest& request) {
  SKEP_RETURN_IF_ERROR(Check(*request.mutable_open()));
  for (const v1::TableName& table : request.write_tables())
    SKEP_RETURN_IF_ERROR(NeedsOn(table.database(), Role::kWriter, "allocate write ids"));
  return CheckLocks(request.locks());
}

absl::Status RequestCheck::Check(v1::HeartbeatTransactionsRequest& request) {
  for (const int64_t lock : request.lock_ids()) SKEP_RETURN_IF_ERROR(OwnsLock(lock));
  return OwnsTxns(request.txn_ids());
}

absl::Status RequestCheck::MayChange(const v1::TableName& table) {
  return NeedsOn(table.database(), Role::kWriter, "commit changes");
}

absl::Status RequestCheck::CheckAlteration(const v1::TableAlteration& alteration) {
  SKEP_RETURN_IF_ERROR(MayChange(alteration.table()));
  if (alteration.has_new_name()) SKEP_RETURN_IF_ERROR(MayChange(alteration.new_name()));
  if (alteration.purge())
    SKEP_RETURN_IF_ERROR(NeedsOn(alteration.table().database(), Role::kOperator, "purge a table"));
  if (alteration.lock_id() != 0) SKEP_RETURN_IF_ERROR(OwnsLock(alteration.lock_id()));
  return absl::OkStatus();
}

absl::Status RequestCheck::Check(v1::CommitTransactionRequest& request) {
  audited_ |= !request.alterations().empty();
  for (const auto& writes : request.write_set()) {
    for (const v1::PartitionWrite& write : writes.writes())
      audited_ |= write.operation() == v1::WRITE_OPERATION_OVERWRITE;
    SKEP_RETURN_IF_ERROR(MayChange(writes.table()));
  }
  for (const auto& property : request.properties())
    SKEP_RETURN_IF_ERROR(MayChange(property.table()));
  for (const auto& alteration : request.alterations())
    SKEP_RETURN_IF_ERROR(CheckAlteration(alteration));
  SKEP_RETURN_IF_ERROR(CheckReplication(request.replication_policy()));
  return OwnsTxn(request.txn_id());
}

absl::Status RequestCheck::Check(v1::CheckPlacesRequest& request) {
  if (caller_.roles.Has(Role::kReader)) return absl::OkStatus();
  request.clear_known_databases();
  request.add_known_databases("");  // an empty list would stand for all
  for (const state::DatabaseInfo& database : state_.catalog().Databases("", INT64_MAX)) {
    if (caller_.Has(Role::kReader, database.row.name))
      request.add_known_databases(database.row.name);
  }
  return absl::OkStatus();
}

absl::Status RequestCheck::Check(v1::AbortTransactionsRequest& request) {
  if (!caller_.roles.Has(Role::kOperator)) request.set_by_operator(false);
  audited_ |= request.by_operator();
  if (!request.user().empty() || request.has_min_age())
    SKEP_RETURN_IF_ERROR(Needs(Role::kOperator, "abort transactions by user or age"));
  SKEP_RETURN_IF_ERROR(CheckReplication(request.replication_policy()));
  return OwnsTxns(request.txn_ids());
}

absl::Status RequestCheck::Check(v1::AllocateWriteIdsRequest& request) {
  SKEP_RETURN_IF_ERROR(CheckReplication(request.replication_policy()));
  return OwnsTxns(request.txn_ids());
}

absl::Status RequestCheck::Check(v1::AcquireLocksRequest& request) {
  if (verified()) request.set_user(std::string(caller_.user));
  SKEP_RETURN_IF_ERROR(CheckLocks(request.components()));
  return OwnsTxn(request.txn_id());
}

absl::Status RequestCheck::Check(v1::DropTableRequest& request) {
  if (request.lock_id() != 0) SKEP_RETURN_IF_ERROR(OwnsLock(request.lock_id()));
  return OwnsTxn(request.txn_id());
}

absl::Status RequestCheck::Check(v1::ReleaseLockRequest& request) {
  if (request.force()) SKEP_RETURN_IF_ERROR(Needs(Role::kOperator, "force the release of a lock"));
  return OwnsLock(request.lock_id());
}

}  // namespace skep::access
