#include "proto/wire/catalog_wire.h"

#include <string>

#include <fmt/format.h>

#include "proto/wire/base_wire.h"
#include "proto/wire/enums_wire.h"
#include "proto/wire/table_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::wire {
namespace {

constexpr int64_t kMaxConstraintNameBytes = 400;  // as Hive's metastore
constexpr int64_t kMaxExpressionBytes = 4000;

std::string Member(std::string_view field, std::string_view member) {
  return fmt::format("{}.{}", field, member);
}

std::vector<std::string> LowerCaseNames(
    const google::protobuf::RepeatedPtrField<std::string>& names) {
  std::vector<std::string> lower;
  for (const std::string& name : names) lower.push_back(AsciiLower(name));
  return lower;
}

}  // namespace

void ToProto(const TableVersion& from, v1::TableVersion* to) {
  ToProto(from.table, to->mutable_table());
  to->set_table_id(from.id.value());
  to->set_definition(from.definition);
  to->set_snapshot_seq(from.snapshot.value());
  to->set_high_watermark(from.high);
  for (const auto& [first, last] : from.open) {
    v1::IdRange* range = to->add_open();
    range->set_first(first);
    range->set_last(last);
  }
  to->mutable_own()->Add(from.own.begin(), from.own.end());
}

absl::StatusOr<TableVersion> FromProto(const v1::TableVersion& from, std::string_view field) {
  TableVersion version{.id = TableId(from.table_id()),
                       .definition = from.definition(),
                       .snapshot = CommitSeq(from.snapshot_seq()),
                       .high = from.high_watermark(),
                       .own = {from.own().begin(), from.own().end()}};
  SKEP_ASSIGN_OR_RETURN(version.table, FromProto(from.table(), Member(field, "table")));
  for (const v1::IdRange& range : from.open())
    version.open.emplace_back(range.first(), range.last());
  return version;
}

void ToProto(const ViewDefinition& from, v1::View* to) {
  to->set_query(from.query);
  to->set_database(from.database);
  to->set_materialized(from.materialized);
  to->set_rewrite_disabled(!from.rewrite);
  for (const TableVersion& version : from.built_from) ToProto(version, to->add_built_from());
}

absl::StatusOr<ViewDefinition> FromProto(const v1::View& from, std::string_view field) {
  ViewDefinition view{from.query(), from.database(), from.materialized(), !from.rewrite_disabled()};
  for (const v1::TableVersion& version : from.built_from()) {
    SKEP_ASSIGN_OR_RETURN(view.built_from.emplace_back(),
                          FromProto(version, Member(field, "built_from")));
  }
  return view;
}

void ToProto(const TableStatistics& from, v1::TableStatistics* to) {
  to->set_rows(from.rows);
  for (const auto& [name, column] : from.columns) {
    v1::ColumnStatistics* out = to->add_columns();
    out->set_name(name);
    out->set_nulls(column.nulls);
    out->set_distinct(column.distinct);
    out->set_min(column.min);
    out->set_max(column.max);
  }
  ToProto(from.version, to->mutable_version());
}

absl::StatusOr<TableStatistics> FromProto(const v1::TableStatistics& from, std::string_view field) {
  TableStatistics statistics{.rows = from.rows()};
  for (const v1::ColumnStatistics& column : from.columns()) {
    statistics.columns[AsciiLower(column.name())] = {
        column.nulls(), column.distinct(), column.min(), column.max()};
  }
  SKEP_ASSIGN_OR_RETURN(statistics.version, FromProto(from.version(), Member(field, "version")));
  return statistics;
}

// The two enums have the same order, after the wire's UNSPECIFIED.
void ToProto(const TableConstraint& from, v1::Constraint* to) {
  to->set_name(from.name);
  to->set_kind(static_cast<v1::Constraint::Kind>(static_cast<int>(from.kind) + 1));
  to->mutable_columns()->Add(from.columns.begin(), from.columns.end());
  to->set_expression(from.expression);
  if (from.parent != TableName()) ToProto(from.parent, to->mutable_parent());
  to->mutable_parent_columns()->Add(from.parent_columns.begin(), from.parent_columns.end());
  to->set_rely(from.rely);
}

absl::StatusOr<TableConstraint> FromProto(const v1::Constraint& from, std::string_view field) {
  if (from.name().empty()) return BadField(Member(field, "name"), "missing");
  SKEP_RETURN_IF_ERROR(CheckText(Member(field, "name"), from.name(), kMaxConstraintNameBytes));
  if (from.kind() == v1::Constraint::KIND_UNSPECIFIED || !v1::Constraint::Kind_IsValid(from.kind()))
    return BadField(Member(field, "kind"), "missing or unknown");
  SKEP_RETURN_IF_ERROR(CheckCount(
      Member(field, "expression"), std::ssize(from.expression()), 0, kMaxExpressionBytes));
  TableConstraint constraint{.name = AsciiLower(from.name()),
                             .kind = static_cast<TableConstraint::Kind>(from.kind() - 1),
                             .columns = LowerCaseNames(from.columns()),
                             .expression = from.expression(),
                             .parent_columns = LowerCaseNames(from.parent_columns()),
                             .rely = from.rely()};
  if (from.has_parent()) {
    SKEP_ASSIGN_OR_RETURN(constraint.parent, FromProto(from.parent(), Member(field, "parent")));
  }
  return constraint;
}

void ToProto(const StoredPartition& from, v1::Partition* to) {
  to->set_name(from.name);
  to->set_location(from.storage.location);
  if (from.storage.format) to->set_format(ToProto(*from.storage.format));
  ToProto(from.storage.properties, to->mutable_properties());
}

absl::StatusOr<StoredPartition> FromProto(const v1::Partition& from, std::string_view field) {
  StoredPartition partition{.storage = {.location = from.location()}};
  SKEP_ASSIGN_OR_RETURN(partition.name, PartitionFromProto(from.name(), Member(field, "name")));
  SKEP_RETURN_IF_ERROR(CheckText(Member(field, "location"), from.location(), kMaxLocationBytes));
  if (from.format() != v1::FILE_FORMAT_UNSPECIFIED) {
    SKEP_ASSIGN_OR_RETURN(partition.storage.format,
                          FromProto(from.format(), Member(field, "format")));
  }
  SKEP_ASSIGN_OR_RETURN(partition.storage.properties,
                        FromProto(from.properties(), Member(field, "properties")));
  return partition;
}

}  // namespace skep::wire
