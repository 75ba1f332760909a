#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "server/state/catalog/definition_change.h"
#include "server/state/notifications/notification.h"
#include "server/state/state.h"
#include "storage/model/file_record.h"
#include "storage/model/foreign_table.h"
#include "storage/model/trino_mode.h"

namespace skep::state {

struct CreateTable {
  TableName name;
  bool external = false;
  FileFormat format = FileFormat::kOrc;
  TableSchema schema;
  Properties properties;
  std::string location;  // normalised, inside a root; the caller chose the default
  RequestKey request;
  std::optional<ViewDefinition> view = {};
  std::vector<TableConstraint> constraints = {};
  Attachments attachments = {};
  // The transaction has already written under this id, and gets it with the table.
  WriteId write_id = {};
  TxnId txn = {};
  bool at_commit = false;  // instead of `write_id`: the table comes and goes with `txn`
  DefinitionOrigin origin = {};

  bool has_files() const { return !view || view->materialized; }
};
// A new definition for an external table or a view.
struct TableDefinition {
  TableName name;
  FileFormat format = FileFormat::kOrc;
  std::string location;
  TableSchema schema;
  std::optional<ViewDefinition> view = {};
  // For the partitions that have no format of their own, if their files keep the former one.
  std::optional<PartitionStorage> former_storage = {};
};
// The public TableUpdate, with what only the protocol offers.
struct ChangeTable {
  TableUpdate update;
  Properties set_properties = {};
  std::vector<std::string> unset_properties = {};
  Attachments attachments = {};
  std::optional<TableDefinition> definition = {};
  std::vector<FileChange> file_changes = {};
  bool by_command = false;       // see PropertyWriter
  bool inherited = false;        // see DefinitionOrigin
  bool buckets_checked = false;  // see WithProperties

  PropertyWriter writer() const {
    if (by_command) return PropertyWriter::kCommand;
    return definition ? PropertyWriter::kCommit : PropertyWriter::kAnybody;
  }
};
struct SetPartitionStorage {
  TableName table;
  std::vector<StoredPartition> partitions;
  std::vector<std::string> drop = {};
  Attachments attachments = {};
};
// Register in two steps: the name and location are held while the directory is scanned.
struct ReserveTable {
  TableName name;
  std::string location;
  RequestKey request;
  // Everything else that the caller gave, as one text: a request id is for one of them.
  std::string asked;
  bool external = false;         // it may share files with other external tables
  Attachments attachments = {};  // for the registration that follows
  DefinitionOrigin origin = {};  // likewise
};
struct RegisterTable {
  TableName name;
  std::string location;
  std::string asked;  // as in ReserveTable
  TableKind kind = TableKind::kFullAcid;
  FileFormat format = FileFormat::kOrc;
  TableSchema schema;
  Properties properties;
  WriteId highest_write_id;             // max(disk, HIGH)
  IdSet aborted_write_ids;              // of LIST
  std::vector<std::string> partitions;  // found by the scan
  TxnId adopted_txn_bound;  // highest `_vN` found; the transaction counter is raised above it
  std::vector<int64_t> adopted_aborted_txns;
  RequestKey request;
  // By partition. Unset: they are recorded in the background.
  std::optional<std::map<std::string, FileSizes>> files;
  Attachments attachments = {};
  DefinitionOrigin origin = {};
};
struct TableInfo {
  TableRow row;
  int64_t partitions = 0;
  int64_t open_write_ids = 0;
  TrinoMode trino = {};
  std::vector<TableName> materialized_views = {};  // last built from it
  std::vector<std::string> notes = {};             // of a registration or an update, for its caller
};

struct DatabaseInfo {
  DatabaseRow row;
  int64_t tables = 0;
};
// A table as the newest published unit has it, outside any transaction.
struct TableView {
  TableRow table;
  WriteIdSnapshot write_ids;  // the reader's form
  TxnSnapshot txns;           // of the same sequence
  OutputNaming naming = OutputNaming::kHive4;
  int64_t reads = 0;  // the snapshots given out since the start
  // The partitions where a compaction may have left files, and those of them where it will go on.
  std::set<std::string> interrupted = {};
  std::set<std::string> resuming = {};
  Properties database = {};  // of the table's database
};

// Databases, tables and partitions. A part of State, whose rules apply.
class Catalog {
 public:
  using Impl = State::Impl;
  explicit Catalog(Impl& impl) : impl_(&impl) {}

  // -- tables
  size_t PartitionCount(
      TableId table) const;  // including dropped ones; 0 if there is no such table
  absl::StatusOr<TableInfo> Create(const CreateTable& command, Now now, Unit& unit);
  absl::Status Reserve(const ReserveTable& command, Now now, Unit& unit);
  void DropReservation(const TableName& name);
  // `location`, or `location.vN` if that is claimed or `occupied`.
  std::string FreeDefaultLocation(const TableName& name,
                                  const std::string& location,
                                  bool external = false,
                                  const std::set<std::string>& occupied = {}) const;
  // The errors of Reserve, without holding anything.
  absl::Status CheckFree(const TableName& name,
                         const std::string& location,
                         bool external = false) const;
  absl::StatusOr<TableInfo> Register(const RegisterTable& command, Now now, Unit& unit);
  // The transaction must hold EXCLUSIVE on the table; the table goes when the transaction commits.
  // `lock` is as in TableAlteration.
  absl::Status Drop(TxnId txn, const TableName& name, Now now, Unit& unit, LockId lock = {});
  // As of now. The pointer is null for no table, and valid until the next command.
  const TableRow* FindTable(const TableName& name) const;
  const TableRow* FindTable(TableId id) const;
  absl::StatusOr<TableInfo> GetTable(const TableName& name) const;
  // As of the snapshot of `txn` (none: now). A question keeps its transaction alive, and ends one
  // whose lease is over: nobody hears of an end that is not stored. Errors: also those of a
  // transaction that ended.
  absl::StatusOr<TableInfo> GetTable(const TableName& name, TxnId txn, Now now, Unit& unit);
  std::vector<TableInfo> Tables(const std::string& database,
                                const std::string& after,
                                int64_t limit) const;
  // The same of its partitions, in order, those behind `after`.
  absl::StatusOr<std::vector<std::string>> Partitions(const TableName& name,
                                                      const std::string& after,
                                                      int64_t limit) const;
  absl::StatusOr<std::vector<std::string>> Partitions(const TableName& name,
                                                      TxnId txn,
                                                      const std::string& after,
                                                      int64_t limit,
                                                      Now now,
                                                      Unit& unit);
  // Whether Partitions lists this one, in this spelling.
  bool HasPartition(const TableName& name, const std::string& partition) const;
  // The table's partitions that have the same values under another name, as "k=05" for "k=5".
  std::vector<std::string> OtherSpellings(TableId table, const std::string& partition) const;
  // For inspection and for decisions about compaction; pins nothing, so what it names may be
  // cleaned away. Errors: kNoSuchTable, also for a table that the open unit creates.
  absl::StatusOr<TableView> View(TableId table) const;
  absl::Status SetProperties(const TableName& name,
                             const Properties& set,
                             const std::vector<std::string>& unset,
                             Now now,
                             Unit& unit);
  absl::StatusOr<TableInfo> UpdateTable(const TableName& name,
                                        const ChangeTable& command,
                                        Now now,
                                        Unit& unit);
  absl::Status SetPartitions(SetPartitionStorage command, Unit& unit);
  PartitionStorage StorageOf(TableId table, const std::string& partition) const;
  // `scope` is as in AttachmentRow. Empty if there is none; valid until the next command.
  std::string_view AttachmentOf(TableId table,
                                const std::string& scope,
                                const std::string& key) const;
  // Those whose keys begin with `prefix`, by key.
  Attachments AttachmentsOf(TableId table,
                            const std::string& scope,
                            const std::string& prefix) const;
  // Tables with something written since `since` (initiator).
  struct Changed {
    TableId table;
    std::string partition;
  };
  std::vector<Changed> ChangedSince(CommitSeq since) const;

  // -- databases
  // Returns false if it exists.
  bool CreateDatabase(const DatabaseRow& row, Unit& unit, const Attachments& attachments = {});
  // `row` replaces the database of its name, which must exist.
  void UpdateDatabase(const DatabaseRow& row, const Attachments& attachments, Unit& unit);
  std::optional<DatabaseRow> FindDatabase(const std::string& name) const;
  // Returns false if it does not exist. Errors: kOperationNotAllowed while it has tables.
  absl::StatusOr<bool> DropDatabase(const std::string& name, Unit& unit);
  std::vector<DatabaseInfo> Databases(const std::string& after, int64_t limit) const;

 private:
  Impl* const impl_;
};

}  // namespace skep::state
