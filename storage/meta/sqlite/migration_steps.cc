#include "storage/meta/sqlite/migrations.h"

namespace skep::meta {
namespace {

// Names are for the person in the sqlite3 shell; model/rows.h explains each column. Where a key
// has more than one column the table is the index itself (WITHOUT ROWID). No secondary index: every
// question is answered from memory, the store is written by key and read whole.
constexpr std::string_view kFirstSchema = R"sql(
CREATE TABLE counters (
  id INTEGER PRIMARY KEY CHECK (id = 1),
  seq INTEGER NOT NULL,
  next_txn_id INTEGER NOT NULL,
  next_lock_id INTEGER NOT NULL,
  next_compaction_id INTEGER NOT NULL,
  next_table_id INTEGER NOT NULL,
  next_request_slot INTEGER NOT NULL
) STRICT;

CREATE TABLE open_transactions (
  txn_id INTEGER PRIMARY KEY,
  type TEXT NOT NULL,
  opened_seq INTEGER NOT NULL,
  snapshot_seq INTEGER NOT NULL,
  open_time_ms INTEGER NOT NULL,
  user_name TEXT NOT NULL,
  host TEXT NOT NULL,
  agent TEXT NOT NULL,
  timeout_ms INTEGER NOT NULL,
  from_batch INTEGER NOT NULL,
  keep_all_pinned INTEGER NOT NULL,
  abort_only INTEGER NOT NULL
) STRICT;

CREATE TABLE ended_transactions (
  end_seq INTEGER NOT NULL,
  txn_id INTEGER NOT NULL,
  opened_seq INTEGER NOT NULL,
  committed INTEGER NOT NULL,
  PRIMARY KEY (end_seq, txn_id)
) STRICT, WITHOUT ROWID;

CREATE TABLE aborted_transactions (
  first_txn_id INTEGER PRIMARY KEY,
  last_txn_id INTEGER NOT NULL,
  cause TEXT NOT NULL
) STRICT;

CREATE TABLE tables (
  table_id INTEGER PRIMARY KEY,
  database_name TEXT NOT NULL,
  table_name TEXT NOT NULL,
  kind TEXT NOT NULL,
  format TEXT NOT NULL,
  location TEXT NOT NULL,
  schema TEXT NOT NULL,
  properties TEXT NOT NULL,
  create_time_ms INTEGER NOT NULL,
  created_seq INTEGER NOT NULL,
  next_write_id INTEGER NOT NULL,
  cleaned_seq INTEGER NOT NULL,
  adopted_txn_bound INTEGER NOT NULL,
  adopted_aborted_txns TEXT NOT NULL
) STRICT;

CREATE TABLE dropped_tables (
  table_id INTEGER PRIMARY KEY,
  database_name TEXT NOT NULL,
  table_name TEXT NOT NULL,
  location TEXT NOT NULL,
  dropped_seq INTEGER NOT NULL
) STRICT;

CREATE TABLE partitions (
  table_id INTEGER NOT NULL,
  partition_name TEXT NOT NULL,
  created_seq INTEGER NOT NULL,
  PRIMARY KEY (table_id, partition_name)
) STRICT, WITHOUT ROWID;

CREATE TABLE open_write_ids (
  table_id INTEGER NOT NULL,
  write_id INTEGER NOT NULL,
  txn_id INTEGER NOT NULL,
  allocated_seq INTEGER NOT NULL,
  PRIMARY KEY (table_id, write_id)
) STRICT, WITHOUT ROWID;

CREATE TABLE ended_write_ids (
  end_seq INTEGER NOT NULL,
  table_id INTEGER NOT NULL,
  write_id INTEGER NOT NULL,
  allocated_seq INTEGER NOT NULL,
  committed INTEGER NOT NULL,
  PRIMARY KEY (end_seq, table_id, write_id)
) STRICT, WITHOUT ROWID;

CREATE TABLE aborted_write_ids (
  table_id INTEGER NOT NULL,
  first_write_id INTEGER NOT NULL,
  last_write_id INTEGER NOT NULL,
  PRIMARY KEY (table_id, first_write_id)
) STRICT, WITHOUT ROWID;

CREATE TABLE transaction_writes (
  txn_id INTEGER NOT NULL,
  table_id INTEGER NOT NULL,
  partition_name TEXT NOT NULL,
  operation TEXT NOT NULL,
  dynamic INTEGER NOT NULL,
  PRIMARY KEY (txn_id, table_id, partition_name, operation)
) STRICT, WITHOUT ROWID;

CREATE TABLE latest_writes (
  table_id INTEGER NOT NULL,
  partition_name TEXT NOT NULL,
  insert_seq INTEGER NOT NULL,
  insert_txn_id INTEGER NOT NULL,
  update_seq INTEGER NOT NULL,
  update_txn_id INTEGER NOT NULL,
  overwrite_seq INTEGER NOT NULL,
  overwrite_txn_id INTEGER NOT NULL,
  PRIMARY KEY (table_id, partition_name)
) STRICT, WITHOUT ROWID;

CREATE TABLE locks (
  lock_id INTEGER NOT NULL,
  component INTEGER NOT NULL,
  txn_id INTEGER NOT NULL,
  database_name TEXT NOT NULL,
  table_name TEXT NOT NULL,
  partition_name TEXT NOT NULL,
  table_id INTEGER NOT NULL,
  kind TEXT NOT NULL,
  state TEXT NOT NULL,
  operation TEXT,
  dynamic INTEGER NOT NULL,
  request_time_ms INTEGER NOT NULL,
  acquire_time_ms INTEGER NOT NULL,
  user_name TEXT NOT NULL,
  host TEXT NOT NULL,
  agent TEXT NOT NULL,
  PRIMARY KEY (lock_id, component)
) STRICT, WITHOUT ROWID;

CREATE TABLE compactions (
  compaction_id INTEGER PRIMARY KEY,
  table_id INTEGER NOT NULL,
  database_name TEXT NOT NULL,
  table_name TEXT NOT NULL,
  partition_name TEXT NOT NULL,
  type TEXT NOT NULL,
  state TEXT NOT NULL,
  reason TEXT NOT NULL,
  initiator TEXT NOT NULL,
  worker TEXT NOT NULL,
  claim INTEGER NOT NULL,
  txn_id INTEGER NOT NULL,
  highest_write_id INTEGER NOT NULL,
  published_seq INTEGER NOT NULL,
  error TEXT NOT NULL,
  enqueue_time_ms INTEGER NOT NULL,
  start_time_ms INTEGER NOT NULL,
  end_time_ms INTEGER NOT NULL,
  commit_time_ms INTEGER NOT NULL,
  clean_attempts INTEGER NOT NULL,
  next_clean_time_ms INTEGER NOT NULL
) STRICT;

CREATE TABLE requests (
  slot INTEGER PRIMARY KEY,
  request_id BLOB NOT NULL,
  kind INTEGER NOT NULL,
  fingerprint INTEGER NOT NULL,
  first_id INTEGER NOT NULL,
  count INTEGER NOT NULL,
  time_ms INTEGER NOT NULL
) STRICT;
)sql";

// Ties the files of the log (docs/internals/store.md) to the tables they go on from. A program that knows
// nothing of the log would lose what is only there: the new version keeps it away.
constexpr std::string_view kStoreIdentity = R"sql(
CREATE TABLE store_identity (
  id INTEGER PRIMARY KEY CHECK (id = 1),
  store_id INTEGER NOT NULL
) STRICT;

INSERT INTO store_identity VALUES (1, random());
)sql";

// How long the pin of a transaction that the server ended outlives it. Older programs did not write
// it down; five minutes is the lease they assumed.
constexpr std::string_view kPinnedAfterEnd = R"sql(
ALTER TABLE ended_transactions ADD COLUMN pinned_ms INTEGER NOT NULL DEFAULT 0;

UPDATE ended_transactions SET pinned_ms = 300000 WHERE committed = 0;
)sql";

// Which open transaction stands for which one of another server.
constexpr std::string_view kReplicatedTransactions = R"sql(
CREATE TABLE replicated_transactions (
  policy TEXT NOT NULL,
  source_txn_id INTEGER NOT NULL,
  txn_id INTEGER NOT NULL,
  PRIMARY KEY (policy, source_txn_id)
) STRICT, WITHOUT ROWID;
)sql";

// What views need to know of their sources. Older programs did not write it down: whatever a table
// went through may have changed its rows.
constexpr std::string_view kViews = R"sql(
CREATE TABLE table_changes (
  table_id INTEGER PRIMARY KEY,
  rows_changed_seq INTEGER NOT NULL,
  compacted_seq INTEGER NOT NULL
) STRICT;

INSERT INTO table_changes SELECT table_id, seq, seq FROM tables, counters;

CREATE TABLE view_rebuilds (
  database_name TEXT NOT NULL,
  view_name TEXT NOT NULL,
  txn_id INTEGER NOT NULL,
  acquire_time_ms INTEGER NOT NULL,
  PRIMARY KEY (database_name, view_name)
) STRICT, WITHOUT ROWID;
)sql";

constexpr std::string_view kLockSessions = R"sql(
ALTER TABLE locks ADD COLUMN session INTEGER NOT NULL DEFAULT 0;
)sql";

constexpr std::string_view kCompactionProgress = R"sql(
ALTER TABLE counters ADD COLUMN cleaned_aborts_txn_id INTEGER NOT NULL DEFAULT 0;
ALTER TABLE compactions ADD COLUMN pool TEXT NOT NULL DEFAULT '';
ALTER TABLE compactions ADD COLUMN buckets INTEGER NOT NULL DEFAULT 0;
ALTER TABLE compactions ADD COLUMN bytes_total INTEGER NOT NULL DEFAULT 0;
ALTER TABLE compactions ADD COLUMN bytes_copied INTEGER NOT NULL DEFAULT 0;
ALTER TABLE compactions ADD COLUMN bytes_rewritten INTEGER NOT NULL DEFAULT 0;
ALTER TABLE compactions ADD COLUMN nothing_to_do INTEGER NOT NULL DEFAULT 0;
)sql";

constexpr std::string_view kCatalog = R"sql(
ALTER TABLE tables ADD COLUMN altered_seq INTEGER NOT NULL DEFAULT 0;
ALTER TABLE dropped_tables ADD COLUMN purge INTEGER NOT NULL DEFAULT 0;
ALTER TABLE partitions ADD COLUMN dropped_seq INTEGER NOT NULL DEFAULT 0;

CREATE TABLE databases (
  database_name TEXT NOT NULL PRIMARY KEY,
  comment TEXT NOT NULL
) STRICT, WITHOUT ROWID;
)sql";

constexpr std::string_view kFiles = R"sql(
ALTER TABLE tables ADD COLUMN first_write_id INTEGER NOT NULL DEFAULT 1;
ALTER TABLE tables ADD COLUMN files_recorded INTEGER NOT NULL DEFAULT 0;

CREATE TABLE files (
  table_id INTEGER NOT NULL,
  partition_name TEXT NOT NULL,
  path TEXT NOT NULL,
  size INTEGER NOT NULL,
  PRIMARY KEY (table_id, partition_name, path)
) STRICT, WITHOUT ROWID;

CREATE TABLE unrecorded_writes (
  table_id INTEGER NOT NULL,
  partition_name TEXT NOT NULL,
  first_write_id INTEGER NOT NULL,
  last_write_id INTEGER NOT NULL,
  PRIMARY KEY (table_id, partition_name)
) STRICT, WITHOUT ROWID;

CREATE TABLE retired_locations (
  location TEXT NOT NULL PRIMARY KEY,
  next_write_id INTEGER NOT NULL,
  aborted_write_ids TEXT NOT NULL,
  retired_seq INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
)sql";

// The server moves views and statistics out of the properties when it loads them, since a log may
// still hold rows of the older form.
constexpr std::string_view kCatalogObjects = R"sql(
ALTER TABLE tables ADD COLUMN view_definition TEXT NOT NULL DEFAULT '';
ALTER TABLE tables ADD COLUMN statistics TEXT NOT NULL DEFAULT '';
ALTER TABLE tables ADD COLUMN constraints TEXT NOT NULL DEFAULT '';
ALTER TABLE partitions ADD COLUMN location TEXT NOT NULL DEFAULT '';
ALTER TABLE partitions ADD COLUMN format TEXT;
ALTER TABLE partitions ADD COLUMN properties TEXT NOT NULL DEFAULT '{}';
)sql";

constexpr std::string_view kAttachments = R"sql(
ALTER TABLE databases ADD COLUMN location TEXT NOT NULL DEFAULT '';
ALTER TABLE databases ADD COLUMN owner TEXT NOT NULL DEFAULT '';
ALTER TABLE databases ADD COLUMN properties TEXT NOT NULL DEFAULT '{}';
ALTER TABLE tables ADD COLUMN moving_to TEXT NOT NULL DEFAULT '';

CREATE TABLE attachments (
  table_id INTEGER NOT NULL,
  scope TEXT NOT NULL,
  key TEXT NOT NULL,
  value BLOB NOT NULL,
  PRIMARY KEY (table_id, scope, key)
) STRICT, WITHOUT ROWID;
)sql";

constexpr std::string_view kChecksums = R"sql(
ALTER TABLE files ADD COLUMN checksum INTEGER NOT NULL DEFAULT -1;
ALTER TABLE files ADD COLUMN checked_time_ms INTEGER NOT NULL DEFAULT 0;
ALTER TABLE files ADD COLUMN damaged INTEGER NOT NULL DEFAULT 0;
)sql";

constexpr std::string_view kCompactionProperties = R"sql(
ALTER TABLE compactions ADD COLUMN properties TEXT NOT NULL DEFAULT '{}';
)sql";

constexpr std::string_view kTableHistory = R"sql(
ALTER TABLE files ADD COLUMN output_seq INTEGER NOT NULL DEFAULT 0;
ALTER TABLE dropped_tables ADD COLUMN trash_path TEXT NOT NULL DEFAULT '';
ALTER TABLE dropped_tables ADD COLUMN trash_time_ms INTEGER NOT NULL DEFAULT 0;
ALTER TABLE dropped_tables ADD COLUMN undrop INTEGER NOT NULL DEFAULT 0;

CREATE TABLE history (
  table_id INTEGER NOT NULL,
  kind INTEGER NOT NULL,
  partition_name TEXT NOT NULL,
  number INTEGER NOT NULL,
  time_ms INTEGER NOT NULL,
  data BLOB NOT NULL,
  PRIMARY KEY (table_id, kind, partition_name, number)
) STRICT, WITHOUT ROWID;
)sql";

constexpr std::string_view kNotificationLog = R"sql(
CREATE TABLE notifications (
  first_id INTEGER PRIMARY KEY,
  count INTEGER NOT NULL,
  time_ms INTEGER NOT NULL,
  data BLOB NOT NULL
) STRICT;
)sql";

constexpr std::string_view kFileTimes = R"sql(
ALTER TABLE files ADD COLUMN modified_time_ms INTEGER NOT NULL DEFAULT 0;
)sql";

constexpr std::string_view kFailureReasons = R"sql(
ALTER TABLE compactions ADD COLUMN error_reason TEXT NOT NULL DEFAULT '';
)sql";

constexpr std::string_view kPassingAppends = R"sql(
ALTER TABLE locks ADD COLUMN appends_pass INTEGER NOT NULL DEFAULT 0;
)sql";

constexpr MigrationStep kSteps[] = {
    {1, "first schema", kFirstSchema},
    {2, "store identity", kStoreIdentity},
    {3, "pins of ended transactions", kPinnedAfterEnd},
    {4, "replicated transactions", kReplicatedTransactions},
    {5, "sources and rebuilds of views", kViews},
    {6, "sessions of locks", kLockSessions},
    {7, "compaction options and progress", kCompactionProgress},
    {8, "databases and altered tables", kCatalog},
    {9, "files and retired locations", kFiles},
    {10, "views, statistics, constraints and partition storage", kCatalogObjects},
    {11, "attachments, database definitions and moving tables", kAttachments},
    {12, "checksums of files", kChecksums},
    {13, "properties of compactions", kCompactionProperties},
    {14, "the history of tables", kTableHistory},
    {15, "the notification log", kNotificationLog},
    {16, "times of followed files", kFileTimes},
    {17, "reasons of failed compactions", kFailureReasons},
    {18, "locks that appends pass", kPassingAppends},
};

}  // namespace

std::span<const MigrationStep> MigrationSteps() { return kSteps; }

}  // namespace skep::meta
