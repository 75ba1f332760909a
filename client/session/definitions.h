#pragma once

// The changes of the catalog that the public interface does not offer.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <absl/status/status.h>

#include "skep/session.h"
#include "storage/model/table.h"

namespace skep::client {

// A managed table that only `txn` sees until it commits, and that an abort removes.
absl::Status CreateTableAtCommit(Session& session, const TableSpec& spec, TxnId txn);

// Returns false if somebody else has just created the table, with the same columns.
absl::StatusOr<bool> CreateUnlessSame(Session& session, const TableSpec& spec);

// Errors: kAlreadyExists.
absl::Status CreateDatabase(Session& session,
                            const std::string& name,
                            const std::string& comment,
                            const Properties& properties);

// Adds the properties, and sets the owner unless that is empty.
absl::Status ChangeDatabase(Session& session,
                            const std::string& name,
                            const Properties& properties,
                            const std::string& owner = "");

// Sets a property that only Skep's commands may change, or unsets it if `value` is empty.
absl::Status SetMark(Session& session,
                     const TableName& table,
                     const std::string& key,
                     const std::string& value);

absl::Status SetAttachment(Session& session,
                           const TableName& table,
                           const std::string& key,
                           const std::string& value);
// The attachments of the table, or of its partition, whose keys begin with `prefix`.
absl::StatusOr<std::map<std::string, std::string>> GetAttachments(
    Session& session,
    const TableName& table,
    const std::string& prefix,
    const std::string& partition = "");
absl::StatusOr<std::vector<std::string>> GetAttachedValues(Session& session,
                                                           const TableName& table,
                                                           const std::string& prefix);

struct Redefinition {
  TableSpec spec;  // its properties are added
  std::vector<std::string> unset_properties = {};
  // For the partitions that had the table's format.
  std::optional<PartitionStorage> former_storage = {};
};
// For an external table, or a view that is not materialized. Touches no file. Returns the server's
// notes.
absl::StatusOr<std::vector<std::string>> Redefine(Session& session, const Redefinition& change);

// See SetPartitions in table_service.proto. What engines have stored about the format of the
// partitions in `reformatted` is removed.
absl::Status ChangePartitions(Session& session,
                              const TableName& table,
                              const std::vector<StoredPartition>& set,
                              const std::vector<std::string>& dropped = {},
                              const std::vector<std::string>& reformatted = {});

struct FileChange {
  enum class Kind { kInsert = 1, kOverwrite, kTruncate, kAdd, kDrop };  // as in table_service.proto
  Kind kind = Kind::kInsert;
  std::string partition;
  std::vector<std::string> files = {};
};
// Tells the notification log what was done to the files of an external table.
absl::Status ReportFileChanges(Session& session,
                               const TableName& table,
                               const std::vector<FileChange>& changes);

}  // namespace skep::client
