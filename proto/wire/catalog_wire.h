#pragma once

// Views, statistics, constraints and the storage of partitions on the wire. Errors of FromProto:
// kInvalidRequest naming the field.

#include <string_view>

#include <absl/status/statusor.h>

#include "storage/model/catalog.h"
#include "storage/model/table.h"

#include "proto/skep/v1/table.pb.h"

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

}  // namespace skep::wire
