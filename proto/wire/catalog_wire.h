#pragma once

// Views, statistics, constraints and the storage of partitions on the wire. Errors of FromProto:
// kInvalidRequest naming the field.

#include <string_view>

#include <absl/status/statusor.h>

#include "storage/model/catalog.h"
#include "storage/model/rows.h"
#include "storage/model/table.h"

#include "proto/skep/v1/table_service.pb.h"

namespace skep::wire {

void ToProto(const TableVersion& from, v1::TableVersion* to);
absl::StatusOr<TableVersion> FromProto(const v1::TableVersion& from, std::string_view field);

void ToProto(const ViewDefinition& from, v1::View* to);
absl::StatusOr<ViewDefinition> FromProto(const v1::View& from, std::string_view field);

void ToProto(const TableStatistics& from, v1::TableStatistics* to);
absl::StatusOr<TableStatistics> FromProto(const v1::TableStatistics& from, std::string_view field);

void ToProto(const TableConstraint& from, v1::Constraint* to);
absl::StatusOr<TableConstraint> FromProto(const v1::Constraint& from, std::string_view field);

void ToProto(const StoredPartition& from, v1::Partition* to);
absl::StatusOr<StoredPartition> FromProto(const v1::Partition& from, std::string_view field);

using ProtoAttachments = google::protobuf::RepeatedPtrField<v1::Attachment>;
enum class AttachedTo { kOwner, kOwnerOrPartitions };
void ToProto(const Attachments& from, ProtoAttachments* to);
absl::StatusOr<Attachments> FromProto(const ProtoAttachments& from, AttachedTo allowed);

v1::CreateDatabaseRequest RequestToCreate(const DatabaseRow& database);
v1::CreateTableRequest RequestToCreate(const TableRow& table);
// For the same table, over files that exist. It has no constraints.
v1::RegisterTableRequest RequestToRegister(const v1::CreateTableRequest& create);

}  // namespace skep::wire
