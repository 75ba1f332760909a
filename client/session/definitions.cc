#include "client/session/definitions.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "client/session/check_text.h"
#include "client/session/session_impl.h"
#include "client/session/table_wire.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/catalog_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/model/errors.h"
#include "storage/model/hive/compaction_properties.h"

namespace skep::client {

absl::Status CreateTableAtCommit(Session& session, const TableSpec& spec, TxnId txn) {
  SKEP_ASSIGN_OR_RETURN(v1::CreateTableRequest request, RequestToCreate(spec));
  request.set_txn_id(txn.value());
  request.set_at_commit(true);
  return session.impl().CallAfterPurge(request).status();
}

absl::StatusOr<bool> CreateUnlessSame(Session& session, const TableSpec& spec) {
  constexpr std::chrono::milliseconds kPause{50};
  const MonoTime until = session.impl().CallDeadline();
  while (true) {
    absl::Status status = session.CreateTable(spec).status();
    if (status.ok()) return true;
    if (ReasonOf(status) != ErrorReason::kAlreadyExists) return status;
    if (const auto other = session.GetTable(spec.name); other.ok()) {
      const auto is_same = [](const ColumnSpec& a, const ColumnSpec& b) {
        return AsciiEqualsIgnoreCase(a.name, b.name) && a.type == b.type;
      };
      const bool fits =
          std::ranges::equal(other->columns, spec.columns, is_same) &&
          std::ranges::equal(other->partition_columns, spec.partition_columns, is_same);
      return fits ? absl::StatusOr<bool>(false) : status;
    }
    if (session.impl().clock().MonoNow() >= until) return status;
    session.impl().Sleep(kPause);
  }
}

absl::Status CreateDatabase(Session& session,
                            const std::string& name,
                            const std::string& comment,
                            const Properties& properties) {
  SKEP_RETURN_IF_ERROR(CheckText("the comment", comment));
  v1::CreateDatabaseRequest request;
  SKEP_ASSIGN_OR_RETURN(*request.mutable_name(), MakeDatabaseName(name));
  request.set_comment(comment);
  SKEP_RETURN_IF_ERROR(AddProperties(properties, request.mutable_properties()));
  SKEP_ASSIGN_OR_RETURN(const auto answer, session.impl().Call(std::move(request)));
  if (answer.created()) return absl::OkStatus();
  return MakeError(ErrorReason::kAlreadyExists, "database " + name + " exists", {{"name", name}});
}

absl::Status ChangeDatabase(Session& session,
                            const std::string& name,
                            const Properties& properties,
                            const std::string& owner) {
  v1::ListDatabasesRequest find;
  SKEP_ASSIGN_OR_RETURN(*find.mutable_name(), MakeDatabaseName(name));
  SKEP_ASSIGN_OR_RETURN(const auto found, session.impl().Call(std::move(find)));
  v1::UpdateDatabaseRequest request;
  request.set_name(name);
  v1::CreateDatabaseRequest& definition = *request.mutable_definition();
  definition.set_name(name);
  for (const auto& database : found.databases()) {
    definition.set_comment(database.comment());
    definition.set_location(database.location());
    definition.set_owner(database.owner());
    *definition.mutable_properties() = database.properties();
  }
  if (!owner.empty()) definition.set_owner(owner);
  // These two count in any case of their names.
  for (const char* key : {kNoAutoCompactionProperty, kWorkerPoolProperty}) {
    const auto is_it = [&](const auto& one) { return AsciiEqualsIgnoreCase(one.first, key); };
    if (std::ranges::none_of(properties, is_it)) continue;
    auto& kept = *definition.mutable_properties();
    for (auto it = kept.begin(); it != kept.end();)
      it = is_it(*it) ? kept.erase(it) : std::next(it);
  }
  SKEP_RETURN_IF_ERROR(AddProperties(properties, definition.mutable_properties()));
  return session.impl().Call(std::move(request)).status();
}

absl::Status SetMark(Session& session,
                     const TableName& table,
                     const std::string& key,
                     const std::string& value) {
  v1::UpdateTableRequest request;
  wire::ToProto(table, request.mutable_name());
  request.set_by_command(true);
  if (value.empty()) {
    request.add_unset_properties(key);
  } else {
    SKEP_RETURN_IF_ERROR(AddProperties({{key, value}}, request.mutable_set_properties()));
  }
  return session.impl().Call(std::move(request)).status();
}

absl::Status SetAttachment(Session& session,
                           const TableName& table,
                           const std::string& key,
                           const std::string& value) {
  v1::UpdateTableRequest request;
  wire::ToProto(table, request.mutable_name());
  v1::Attachment& attachment = *request.add_attachments();
  attachment.set_key(key);
  attachment.set_value(value);
  return session.impl().Call(std::move(request)).status();
}

absl::StatusOr<std::map<std::string, std::string>> GetAttachments(Session& session,
                                                                  const TableName& table,
                                                                  const std::string& prefix,
                                                                  const std::string& partition) {
  v1::GetAttachmentsRequest request;
  wire::ToProto(table, request.mutable_owner());
  request.set_partition(partition);
  request.set_prefix(prefix);
  SKEP_ASSIGN_OR_RETURN(const auto found, session.impl().Call(std::move(request)));
  std::map<std::string, std::string> values;
  for (const v1::Attachment& one : found.attachments()) values.emplace(one.key(), one.value());
  return values;
}

absl::StatusOr<std::vector<std::string>> GetAttachedValues(Session& session,
                                                           const TableName& table,
                                                           const std::string& prefix) {
  SKEP_ASSIGN_OR_RETURN(const auto found, GetAttachments(session, table, prefix));
  return Transformed(found, [](const auto& one) { return one.second; });
}

absl::StatusOr<std::vector<std::string>> Redefine(Session& session, const Redefinition& change) {
  v1::UpdateTableRequest request;
  wire::ToProto(change.spec.name, request.mutable_name());
  SKEP_ASSIGN_OR_RETURN(*request.mutable_definition(), RequestToCreate(change.spec));
  request.mutable_definition()->clear_properties();
  SKEP_RETURN_IF_ERROR(AddProperties(change.spec.properties, request.mutable_set_properties()));
  for (const std::string& key : change.unset_properties) request.add_unset_properties(key);
  if (change.former_storage)
    wire::ToProto(StoredPartition{"", *change.former_storage}, request.mutable_former_storage());
  SKEP_ASSIGN_OR_RETURN(const auto reply, session.impl().Call(std::move(request)));
  return std::vector<std::string>(reply.notes().begin(), reply.notes().end());
}

absl::Status ChangePartitions(Session& session,
                              const TableName& table,
                              const std::vector<StoredPartition>& set,
                              const std::vector<std::string>& dropped,
                              const std::vector<std::string>& reformatted) {
  std::vector<v1::Attachment> removals;
  for (const std::string& partition : reformatted) {
    v1::GetAttachmentsRequest find;
    wire::ToProto(table, find.mutable_owner());
    find.set_partition(partition);
    SKEP_ASSIGN_OR_RETURN(const auto found, session.impl().Call(std::move(find)));
    for (const v1::Attachment& one : found.attachments()) {
      removals.emplace_back().set_partition(partition);
      removals.back().set_key(one.key());
    }
  }
  constexpr int kPartitionsPerCall = 1000;
  auto next_set = set.begin();
  auto next_dropped = dropped.begin();
  while (next_set != set.end() || next_dropped != dropped.end()) {
    v1::SetPartitionsRequest request;
    wire::ToProto(table, request.mutable_table());
    for (v1::Attachment& removal : std::exchange(removals, {}))
      *request.add_attachments() = std::move(removal);
    while (next_dropped != dropped.end() && request.drop_size() < kPartitionsPerCall)
      request.add_drop(*next_dropped++);
    while (next_set != set.end() && request.partitions_size() < kPartitionsPerCall)
      wire::ToProto(*next_set++, request.add_partitions());
    SKEP_RETURN_IF_ERROR(session.impl().Call(std::move(request)).status());
  }
  return absl::OkStatus();
}

absl::Status ReportFileChanges(Session& session,
                               const TableName& table,
                               const std::vector<FileChange>& changes) {
  constexpr int kNamesPerCall = 1000;
  for (auto next = changes.begin(); next != changes.end();) {
    v1::UpdateTableRequest request;
    wire::ToProto(table, request.mutable_name());
    for (int names = 0; next != changes.end() && names < kNamesPerCall; ++next) {
      v1::FileChange* const change = request.add_file_changes();
      change->set_kind(static_cast<v1::FileChange::Kind>(next->kind));
      change->set_partition(next->partition);
      change->mutable_files()->Add(next->files.begin(), next->files.end());
      names += 1 + change->files_size();
    }
    SKEP_RETURN_IF_ERROR(session.impl().Call(std::move(request)).status());
  }
  return absl::OkStatus();
}

}  // namespace skep::client
