#include "client/metastore/import_metastore.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "client/catalog/warehouse_layout.h"
#include "client/metastore/all_write_ids.h"
#include "client/session/table_info.h"
#include "proto/hive/table_conversion.h"
#include "proto/metastore/metastore_client.h"
#include "storage/base/counted.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/hive_storage.h"

namespace skep::client {
namespace {

TableSpec DefinitionOf(const TableRow& table) {
  TableSpec spec{.name = table.name,
                 .columns = ColumnSpecsOf(table.schema.columns),
                 .partition_columns = ColumnSpecsOf(table.schema.partition_columns),
                 .format = std::string(FileFormatName(table.format)),
                 .external = table.kind == TableKind::kExternal,
                 .properties = table.properties,
                 .bucket_columns = table.schema.bucketing.columns,
                 .bucket_count = table.schema.bucketing.count};
  hive::EraseStatistics(&spec.properties);
  return spec;
}

class MetastoreImport {
 public:
  MetastoreImport(Session& session, const hive::ConnectionOptions& connection, bool dry_run)
      : session_(session), metastore_(connection), dry_run_(dry_run) {}

  absl::StatusOr<std::vector<ImportedTable>> Run(const std::vector<std::string>& only) {
    SKEP_ASSIGN_OR_RETURN(const std::vector<TableDescription> known, session_.ListTables());
    for (const TableDescription& table : known) registered_.emplace(table.name, table.location);
    std::vector<ImportedTable> report;
    SKEP_ASSIGN_OR_RETURN(const std::vector<std::string> databases, metastore_.ListDatabases());
    for (const std::string& database : databases) {
      SKEP_ASSIGN_OR_RETURN(const std::vector<TableName> tables, metastore_.ListTables(database));
      for (const TableName& name : tables) {
        if (!IsSelected(name, only)) continue;
        ImportedTable& entry = report.emplace_back(ImportedTable{.name = name.ToString()});
        absl::Status status = Import(name, entry);
        if (absl::IsUnavailable(status)) return status;
        entry.reason = MessageOf(status);
      }
    }
    if (report.empty()) {
      return absl::NotFoundError(only.empty() ? "the metastore has no tables"
                                              : "no table of the metastore matches the patterns");
    }
    std::ranges::sort(report, {}, &ImportedTable::name);
    return report;
  }

 private:
  absl::Status Import(const TableName& name, ImportedTable& entry) {
    using Outcome = ImportedTable::Outcome;
    SKEP_ASSIGN_OR_RETURN(const hive::Table source, metastore_.GetTable(name));
    entry.location = PathOfLocation(source.sd.location);
    const absl::StatusOr<TableRow> table =
        source.tableType == "MATERIALIZED_VIEW"
            ? MakeError(ErrorReason::kNotSupported, "create materialized views again in Skep")
            : hive::FromThrift(source);
    const ErrorReason reason = ReasonOf(table.status());
    if (reason == ErrorReason::kNotSupported || reason == ErrorReason::kTableNotTransactional) {
      entry.outcome = Outcome::kSkipped;
    }
    SKEP_RETURN_IF_ERROR(table.status());
    const auto known = registered_.find(name);
    if (known != registered_.end() && known->second == table->location) {
      entry.outcome = Outcome::kPresent;
      return absl::OkStatus();
    }

    SKEP_ASSIGN_OR_RETURN(const int64_t partitions, CheckPartitions(source, *table));
    RegisterSpec spec{
        .name = name, .location = table->location, .definition = DefinitionOf(*table)};
    if (table->kind != TableKind::kExternal) SKEP_RETURN_IF_ERROR(AddLists(spec));
    spec.dry_run = dry_run_;
    if (!dry_run_) SKEP_RETURN_IF_ERROR(CreateDatabase(name.database));
    auto found = session_.RegisterTable(spec);
    SKEP_RETURN_IF_ERROR(found.status());
    entry.found = *std::move(found);
    entry.outcome = Outcome::kImported;
    if (!table->schema.partition_columns.empty() && entry.found.partitions != partitions) {
      entry.found.notes.push_back(fmt::format(
          "the metastore lists {}, and Skep reads the {} on disk; compare SHOW PARTITIONS",
          Counted(partitions, "partition"),
          entry.found.partitions));
    }
    return absl::OkStatus();
  }

  // Skep finds partitions by their directories, and reads all in the table's format.
  absl::StatusOr<int64_t> CheckPartitions(const hive::Table& source, const TableRow& table) {
    int64_t count = 0;
    if (source.partitionKeys.empty()) return count;
    SKEP_RETURN_IF_ERROR(metastore_.ForEachPartition(
        table.name, [&](const hive::Partition& partition) -> absl::Status {
          ++count;
          SKEP_ASSIGN_OR_RETURN(const std::string name, hive::PartitionNameOf(table, partition));
          const hive::StorageDescriptor& sd = partition.sd;
          const std::string expected = PartitionDirectory(table.location, name);
          std::string problem;
          if (PathOfLocation(sd.location) != expected) {
            problem = fmt::format("is at {}; move it to {}", sd.location, expected);
          } else if (sd.inputFormat != source.sd.inputFormat ||
                     sd.serdeInfo.serializationLib != source.sd.serdeInfo.serializationLib ||
                     (table.format == FileFormat::kText &&
                      sd.serdeInfo.parameters != source.sd.serdeInfo.parameters) ||
                     std::max(sd.numBuckets, 0) != table.schema.bucketing.count) {
            problem = "differs from the table in its format or buckets; rewrite it in Hive";
          }
          if (problem.empty()) return absl::OkStatus();
          return MakeError(ErrorReason::kNotSupported, "partition " + name + " " + problem);
        }));
    return count;
  }

  absl::Status AddLists(RegisterSpec& spec) {
    SKEP_ASSIGN_OR_RETURN(const auto compactions, metastore_.CompactionsOf(spec.name));
    for (const hive::CompactionEntry& entry : compactions) {
      if (entry.state != hive::kStateInitiated && entry.state != hive::kStateWorking) continue;
      return MakeError(ErrorReason::kOperationNotAllowed,
                       fmt::format("the metastore's compaction {0} is {1}; wait for it, or run "
                                   "ABORT COMPACTIONS {0} in Hive",
                                   entry.id,
                                   entry.state));
    }
    SKEP_ASSIGN_OR_RETURN(const TxnSnapshot txns, metastore_.GetTxns());
    SKEP_ASSIGN_OR_RETURN(const WriteIdSnapshot write_ids,
                          GetAllWriteIds(metastore_, spec.name, txns));
    spec.txns = FormatTxnList(txns);
    spec.write_ids = FormatWriteIdList(write_ids);
    return absl::OkStatus();
  }

  absl::Status CreateDatabase(const std::string& name) {
    if (!databases_.insert(name).second) return absl::OkStatus();
    SKEP_ASSIGN_OR_RETURN(const hive::Database database, metastore_.GetDatabase(name));
    absl::Status status = session_.CreateDatabase(name, database.description);
    return ReasonOf(status) == ErrorReason::kAlreadyExists ? absl::OkStatus() : status;
  }

  Session& session_;
  hive::MetastoreClient metastore_;
  const bool dry_run_;
  std::map<TableName, std::string> registered_;  // their locations
  std::set<std::string> databases_;              // that this run has created or found
};

}  // namespace

absl::StatusOr<std::vector<ImportedTable>> ImportMetastore(
    Session& session,
    const hive::ConnectionOptions& connection,
    const std::vector<std::string>& only,
    bool dry_run) {
  SKEP_RETURN_IF_ERROR(hive::CheckOptions(connection).status());
  return MetastoreImport(session, connection, dry_run).Run(only);
}

}  // namespace skep::client
