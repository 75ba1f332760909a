#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "client/hive/metastore_client.h"
#include "client/metastore/hive_snapshot.h"
#include "proto/hive/catalog_table.h"
#include "proto/hive/partition_codec.h"
#include "skep/session.h"

namespace skep::v1 {
class RegisterTableRequest;
}

namespace skep::client {

// The attachment of a table whose partitions' fields, statistics or constraints are still to come.
inline constexpr char kUnfinishedImportKey[] = "import.unfinished";
absl::StatusOr<bool> IsImportUnfinished(Session& session, const TableName& table);

// Looks through a fence. Errors: those of hive::ToCatalog, and of a bad location.
absl::StatusOr<hive::CatalogTable> DefinitionToImport(const hive::Table& source);

// Appends what goes with the partition to `attachments`. Errors: those of the codec, and of a value
// that does not fit its column.
absl::StatusOr<StoredPartition> PartitionToImport(hive::PartitionCodec& codec,
                                                  const TableRow& table,
                                                  const hive::Partition& source,
                                                  Attachments& attachments);

// For the directories of a transactional table that Hive does not list as partitions. Errors:
// kOperationNotAllowed if Skep would read rows in them.
absl::Status CheckNoUnlistedRows(const HiveTable& table,
                                 const TxnSnapshot& txns,
                                 const std::vector<std::string>& unlisted);

// `exclusive` has the locations of transactional tables. Errors: kLocationNotAllowed.
absl::Status CheckNoOverlap(const std::map<std::string, TableName>& exclusive,
                            const std::string& location);

// Copies one table or view with its partitions, statistics and constraints. That takes several
// calls, so the table is marked until the last, and an import that was cut short can go on. A dry
// run reads and checks all that it can, and changes nothing.
class TableImport {
 public:
  // `session` and `metastore` must outlive this.
  TableImport(Session& session,
              hive::MetastoreClient& metastore,
              hive::CatalogTable table,
              bool dry_run)
      : session_(session), metastore_(metastore), table_(std::move(table)), dry_run_(dry_run) {}

  const TableRow& row() const { return table_.row; }

  // `exists` if its import is unfinished.
  absl::StatusOr<RegisteredTable> Copy(bool exists);
  // Call these after Copy, each for all tables before the next: a foreign key needs its parent's
  // key.
  absl::Status CopyConstraints(bool foreign_keys);
  absl::Status Finish();

 private:
  absl::StatusOr<RegisteredTable> Define();
  absl::Status AddLists(v1::RegisterTableRequest& request);
  absl::Status CheckPartitionsAgree(const v1::RegisterTableRequest& request,
                                    const WriteIdSnapshot& write_ids,
                                    const TxnSnapshot& txns);
  // With `store` false it only checks them.
  absl::Status CopyPartitions(bool store);
  absl::Status StorePartitions(const std::vector<StoredPartition>& partitions,
                               const Attachments& attachments);
  absl::Status CopyStatistics(const std::vector<std::string>& partitions);
  absl::Status Attach(const Attachments& attachments);

  Session& session_;
  hive::MetastoreClient& metastore_;
  hive::CatalogTable table_;
  bool dry_run_;
  std::set<std::string> listed_;  // Hive's partitions
};

}  // namespace skep::client
