#include "client/metastore/table_import.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "client/metastore/all_write_ids.h"
#include "client/metastore/fence.h"
#include "client/metastore/hive_snapshot.h"
#include "client/session/definitions.h"
#include "client/session/registration.h"
#include "client/session/session_impl.h"
#include "client/session/table_wire.h"
#include "proto/hive/attachments.h"
#include "proto/hive/constraint_conversion.h"
#include "proto/hive/partition_codec.h"
#include "proto/wire/base_wire.h"
#include "proto/wire/catalog_wire.h"
#include "proto/wire/table_wire.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"
#include "storage/model/errors.h"
#include "storage/model/hive/hive_view.h"
#include "storage/model/hive/partition_management.h"
#include "storage/model/properties/held_properties.h"
#include "storage/model/table.h"
#include "storage/model/values/partition_value.h"
#include "storage/remote/uri_file_system.h"
#include "storage/table/partition_walk.h"

namespace skep::client {
namespace {

constexpr size_t kPartitionsPerCall = 200;
constexpr size_t kBytesPerCall = 1 << 20;

}  // namespace

// Hive ignores a directory that is not one of its partitions, and Skep would read it. That of an
// aborted write does no harm.
absl::Status CheckNoUnlistedRows(const HiveTable& table,
                                 const TxnSnapshot& txns,
                                 const std::vector<std::string>& unlisted) {
  fs::UriFileSystem file_system;
  const std::string& location = table.catalog.row.location;
  std::vector<std::string> with_rows;
  for (const std::string& name : unlisted) {
    SKEP_ASSIGN_OR_RETURN(
        const FileSizes files,
        SelectedSizes(file_system, PartitionDirectory(location, name), table, txns));
    if (std::ranges::any_of(files, [](const auto& file) { return file.second > 0; }))
      with_rows.push_back(name);
  }
  if (with_rows.empty()) return absl::OkStatus();
  return MakeError(
      ErrorReason::kOperationNotAllowed,
      Printable(fmt::format("{} has files in {}, which Hive does not list as a partition and Skep "
                            "would read; add it in "
                            "Hive with MSCK REPAIR TABLE, or move the directory out of the table's",
                            location,
                            JoinText(with_rows, ", "))));
}

absl::Status CheckNoOverlap(const std::map<std::string, TableName>& exclusive,
                            const std::string& location) {
  if (location.empty()) return absl::OkStatus();
  auto other = exclusive.lower_bound(location + "/");
  if (other != exclusive.end() && !HasPathPrefix(other->first, location)) other = exclusive.end();
  for (std::string up = location; other == exclusive.end() && up != fs::ParentPath(up);
       up = fs::ParentPath(up))
    other = exclusive.find(up);
  if (other == exclusive.end()) return absl::OkStatus();
  return MakeError(ErrorReason::kLocationNotAllowed,
                   location + " overlaps the transactional table " + other->second.ToString() +
                       "; give it another location in Hive");
}

absl::StatusOr<StoredPartition> PartitionToImport(hive::PartitionCodec& codec,
                                                  const TableRow& table,
                                                  const hive::Partition& source,
                                                  Attachments& attachments) {
  SKEP_ASSIGN_OR_RETURN(StoredPartition partition, codec.ToCatalog(source, attachments));
  SKEP_ASSIGN_OR_RETURN(const PartitionSpec spec, ParsePartition(partition.name));
  SKEP_RETURN_IF_ERROR(CheckPartitionValues(spec, table.schema.partition_columns));
  return partition;
}

absl::StatusOr<hive::CatalogTable> DefinitionToImport(const hive::Table& source) {
  const hive::Table unfenced = WithFence(source, "");
  SKEP_ASSIGN_OR_RETURN(hive::CatalogTable table, hive::ToCatalog(unfenced));
  TableRow& row = table.row;
  if (unfenced.tableType == "MANAGED_TABLE" && WasTranslated(row))
    row.properties[hive::kImportedManagedProperty] = "true";
  if (!row.location.empty()) {
    SKEP_ASSIGN_OR_RETURN(row.location, fs::NormalizeExternalLocation(row.location));
  }
  return table;
}

absl::StatusOr<bool> IsImportUnfinished(Session& session, const TableName& table) {
  SKEP_ASSIGN_OR_RETURN(const auto marks, GetAttachedValues(session, table, kUnfinishedImportKey));
  return !marks.empty();
}

absl::Status TableImport::Attach(const Attachments& attachments) {
  for (size_t next = 0; !dry_run_ && next < attachments.size();) {
    v1::UpdateTableRequest request;
    wire::ToProto(row().name, request.mutable_name());
    for (size_t bytes = 0; bytes < kBytesPerCall && next < attachments.size(); ++next) {
      wire::ToProto({attachments[next]}, request.mutable_attachments());
      bytes += request.attachments().rbegin()->ByteSizeLong();
    }
    SKEP_RETURN_IF_ERROR(session_.impl().Call(std::move(request)).status());
  }
  return absl::OkStatus();
}

absl::Status TableImport::CheckPartitionsAgree(const v1::RegisterTableRequest& request,
                                               const WriteIdSnapshot& write_ids,
                                               const TxnSnapshot& txns) {
  fs::UriFileSystem file_system;
  auto unlisted =
      table::ListPartitionDirectories(file_system, row().location, row().schema.partition_columns);
  if (unlisted.ok()) {
    std::erase_if(*unlisted, [&](const std::string& name) { return listed_.contains(name); });
    return CheckNoUnlistedRows({.catalog = table_, .write_ids = write_ids}, txns, *unlisted);
  }
  // Where only the server can list the table, the counts still tell.
  v1::InspectTableRequest inspect;
  *inspect.mutable_request() = request;
  SKEP_ASSIGN_OR_RETURN(const auto found, CallInspect(session_, std::move(inspect)));
  if (found.table().partition_count() == std::ssize(listed_)) return absl::OkStatus();
  return Annotate(
      unlisted.status(),
      "its directories differ from Hive's partitions; import it on a host that can read them");
}

absl::Status TableImport::AddLists(v1::RegisterTableRequest& request) {
  SKEP_ASSIGN_OR_RETURN(const auto compactions, metastore_.CompactionsOf(row().name));
  for (const hive::CompactionEntry& entry : compactions) {
    if (entry.state != hive::kStateInitiated && entry.state != hive::kStateWorking) continue;
    return MakeError(
        ErrorReason::kOperationNotAllowed,
        fmt::format("the metastore's compaction {0} is {1}; let a worker finish it, or run "
                    "ABORT COMPACTIONS {0} in Hive 4",
                    entry.id,
                    entry.state));
  }
  SKEP_ASSIGN_OR_RETURN(const TxnSnapshot txns, metastore_.GetTxns());
  SKEP_ASSIGN_OR_RETURN(const WriteIdSnapshot write_ids,
                        GetAllWriteIds(metastore_, row().name, txns));
  request.set_valid_txns(FormatTxnList(txns));
  request.set_valid_write_ids(FormatWriteIdList(write_ids));
  if (row().schema.partition_columns.empty()) return absl::OkStatus();
  return CheckPartitionsAgree(request, write_ids, txns);
}

absl::StatusOr<RegisteredTable> TableImport::Define() {
  v1::CreateTableRequest create = wire::RequestToCreate(row());
  create.set_inherited(true);
  wire::ToProto({table_.attachment(), {"", kUnfinishedImportKey, "1"}},
                create.mutable_attachments());
  if (IsTransactional(row().kind)) {
    v1::InspectTableRequest inspect;
    v1::RegisterTableRequest& request = *inspect.mutable_request() =
        wire::RequestToRegister(create);
    SKEP_RETURN_IF_ERROR(AddLists(request));
    return dry_run_ ? RegisteredTableOf(CallInspect(session_, inspect))
                    : RegisteredTableOf(CallRegister(session_, request));
  }
  SKEP_RETURN_IF_ERROR(
      wire::SchemaFromProto(create.columns(), create.partition_columns(), create.bucketing())
          .status());
  SKEP_RETURN_IF_ERROR(wire::FromProto(create.properties(), "properties").status());
  if (!dry_run_) SKEP_RETURN_IF_ERROR(session_.impl().Call(std::move(create)).status());
  v1::Table described;
  wire::ToProto(row(), &described);
  RegisteredTable found{.notes = PredictHolds(row().name, row().properties)};
  SKEP_ASSIGN_OR_RETURN(found.table, TableDescriptionFromProto(described));
  return found;
}

absl::Status TableImport::CopyStatistics(const std::vector<std::string>& partitions) {
  const std::vector<std::string> columns = NamesOfColumns(row().schema.columns);
  SKEP_ASSIGN_OR_RETURN(auto all, metastore_.GetStatistics(row().name, partitions, columns));
  Attachments attachments;
  for (auto& [partition, statistics] : all) {
    for (hive::ColumnStatisticsObj& column : statistics)
      attachments.push_back(hive::AttachmentOf(partition, "", std::move(column)));
  }
  return Attach(attachments);
}

// A transactional table got its partitions from its directories.
absl::Status TableImport::StorePartitions(const std::vector<StoredPartition>& partitions,
                                          const Attachments& attachments) {
  if (partitions.empty()) return absl::OkStatus();
  std::vector<std::string> names;
  v1::SetPartitionsRequest request;
  wire::ToProto(row().name, request.mutable_table());
  for (const StoredPartition& partition : partitions) {
    names.push_back(partition.name);
    wire::ToProto(partition, request.add_partitions());
  }
  if (!IsTransactional(row().kind))
    SKEP_RETURN_IF_ERROR(session_.impl().Call(std::move(request)).status());
  SKEP_RETURN_IF_ERROR(Attach(attachments));
  return CopyStatistics(names);
}

absl::Status TableImport::CopyPartitions(bool store) {
  std::set<std::string> on_disk;
  if (store && IsTransactional(row().kind)) {
    SKEP_ASSIGN_OR_RETURN(const auto names, session_.ListPartitions(row().name));
    on_disk.insert(names.begin(), names.end());
  }
  // The same partitions get the same descriptors when an import goes on.
  hive::PartitionCodec codec(table_, [](const std::string&) { return std::string(); });
  std::vector<StoredPartition> batch;
  Attachments attachments;
  SKEP_RETURN_IF_ERROR(
      metastore_.ForEachPartition(row().name, [&](const hive::Partition& source) -> absl::Status {
        Attachments own;
        SKEP_ASSIGN_OR_RETURN(StoredPartition partition,
                              PartitionToImport(codec, row(), source, own));
        listed_.insert(partition.name);
        if (!store || (IsTransactional(row().kind) && !on_disk.contains(partition.name)))
          return absl::OkStatus();
        batch.push_back(std::move(partition));
        attachments.insert(attachments.end(), own.begin(), own.end());
        if (batch.size() < kPartitionsPerCall) return absl::OkStatus();
        return StorePartitions(std::exchange(batch, {}), std::exchange(attachments, {}));
      }));
  return StorePartitions(batch, attachments);
}

absl::StatusOr<RegisteredTable> TableImport::Copy(bool exists) {
  const bool partitioned = !row().schema.partition_columns.empty();
  if (partitioned) SKEP_RETURN_IF_ERROR(CopyPartitions(/*store=*/false));
  RegisteredTable found{.partitions = std::ssize(listed_),
                        .notes = {"an earlier import of it was completed"}};
  if (!exists) {
    SKEP_ASSIGN_OR_RETURN(found, Define());
  }
  if (!IsTransactional(row().kind)) found.partitions = std::ssize(listed_);
  for (std::string& note : DescribeActiveProperties(row())) found.notes.push_back(std::move(note));
  if (IsHiveView(row().properties))
    found.notes.emplace_back(
        "it answers no queries until ALTER MATERIALIZED VIEW … REBUILD in Hive");
  if (dry_run_ || row().kind == TableKind::kView) return found;
  SKEP_RETURN_IF_ERROR(partitioned ? CopyPartitions(/*store=*/true) : CopyStatistics({""}));
  return found;
}

absl::Status TableImport::CopyConstraints(bool foreign_keys) {
  if (row().kind == TableKind::kView || dry_run_) return absl::OkStatus();
  if (!foreign_keys) {
    SKEP_ASSIGN_OR_RETURN(const auto all, metastore_.GetConstraints(row().name));
    table_.row.constraints = hive::FromThrift(all);
  }
  for (const TableConstraint& constraint : row().constraints) {
    if ((constraint.kind == TableConstraint::Kind::kForeignKey) != foreign_keys) continue;
    v1::UpdateTableRequest request;
    wire::ToProto(row().name, request.mutable_name());
    wire::ToProto(constraint, request.add_add_constraints());
    const absl::Status status = session_.impl().Call(std::move(request)).status();
    if (ReasonOf(status) != ErrorReason::kAlreadyExists)
      SKEP_RETURN_IF_ERROR(Annotate(status, "constraint " + constraint.name));
  }
  return absl::OkStatus();
}

absl::Status TableImport::Finish() { return Attach({{"", kUnfinishedImportKey, ""}}); }

}  // namespace skep::client
