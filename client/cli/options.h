#pragma once

// What a command line says, as plain values: command_line.* fills it, the commands read it.

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "client/hive/connection_options.h"
#include "client/iceberg/rest/rest_options.h"
#include "storage/model/credentials.h"

namespace skep::cli {

enum class Output { kTable, kWide, kJson, kJsonl, kCsv, kTsv, kHive, kName, kParquet };

struct GlobalOptions {
  std::string endpoint;
  std::string local_endpoint;  // of the daemon, if a directory was given
  Credentials credentials;
  std::optional<Output> output;  // unset: the command's own default
  bool no_headers = false;
  std::optional<std::string> null_text;  // of rows as csv
  bool empty_as_null = false;
  bool escape_formulas = false;
  bool keep_formulas = false;
  std::vector<std::string>
      columns;        // of a listing, by title, any case; empty: all that the output shows
  std::string sort;   // a column's title; "-" before it: descending
  int64_t limit = 0;  // 0: no limit
  bool local_time = false;
  bool quiet = false;
  bool verbose = false;
  bool yes = false;
  bool no_input = false;
  bool dry_run = false;
  std::optional<std::chrono::milliseconds> timeout;
  std::optional<std::chrono::milliseconds> watch;  // repeat the command at this interval

  Output OutputOr(Output fallback) const { return output.value_or(fallback); }
};

struct Status {};
struct Backup {};
struct Reload {};
struct ShowWorkers {};
struct ShowSettings {
  std::string part;  // of a key; empty: all
};
struct HandOver {
  std::string successor;  // empty: the first standby
};
struct Doctor {
  bool quick = false;
};
struct Repair {
  std::string target;  // DB.TABLE[/PARTITION]
  std::vector<std::string> from;
  std::string committed;
  std::string aborted;
  bool accept_loss = false;
  bool strays = false;
};
struct AcceptFiles {
  std::string target;  // DB.TABLE[/PARTITION]
};
struct AcceptWarehouse {
  std::string root;
};
struct Move {
  enum class Scope { kTable, kDatabase, kWarehouse };
  Scope scope = Scope::kTable;
  std::string source;  // DB.TABLE, DB or a directory
  std::string to;
};
struct CreateToken {
  std::string user;
  std::string role;
  std::string file = "/etc/skep/tokens";
  std::optional<std::chrono::milliseconds> lifetime;
};
struct DescribeObject {
  std::string kind;
  std::string name;
};
struct ExplainTransaction {
  int64_t txn = 0;
};
struct ConvertConfig {
  std::string file;
};
struct PrintText {
  std::string text;
};

struct ShowTransactions {
  std::vector<std::string> states;  // "open", "aborted"
  std::string user;
  std::string table;
  std::string type;
  std::optional<std::chrono::milliseconds> older_than;
};
struct ShowLocks {
  std::string resource;  // DB[.TABLE[/PART]]
  bool waiting = false;
  int64_t txn = 0;
  bool extended = false;  // as -o wide
};
struct ShowCompactions {
  std::string resource;  // DB[.TABLE[/PART]]
  std::vector<std::string> states;
  std::string type;
  int64_t id = 0;
  std::string pool;
};
struct ShowTables {
  std::string database;
};
struct ShowTable {
  std::string table;
};
struct ShowDeltas {
  std::string resource;  // DB.TABLE[/PART]
};
struct ShowSnapshot {
  std::string table;
  int64_t txn = 0;
};
struct ExplainLock {
  int64_t lock = 0;
};
struct ExplainCleaner {
  std::string table;
};
struct ExplainCompaction {
  std::string resource = "*.*";  // as for FindTargets
  std::string where;
};
struct AbortTransactions {
  std::vector<int64_t> ids;
  std::string user;
  std::optional<std::chrono::milliseconds> older_than;
};
struct ReleaseLock {
  int64_t lock = 0;
  bool force = false;
};
struct WatchEvents {
  std::string after;                // "41" or "41.3"; empty: from now on
  std::vector<std::string> tables;  // DB[.TABLE]; empty: all
};
struct Compact {
  std::string resource;  // as for FindTargets
  std::string where;
  bool due = false;
  std::string type;  // empty: the one that is due
  bool wait = false;
  std::string pool;
  int64_t buckets = 0;   // of a rebalance; 0: as many as there are
  std::string order_by;  // of a rebalance
  std::string file_size;  // likewise
  bool upgrade = false;
};
struct CancelCompactions {
  std::vector<std::string> targets;  // ids, or as for FindTargets
  std::string where;
};
struct TrashList {
  std::string target;  // DB.TABLE[/PART] or a directory
};
struct TrashRestore {
  std::string target;
  std::string batch;
  std::string to;  // empty: where it was
};
struct TrashEmpty {
  std::string scope;  // DB or DB.TABLE; empty: all
};
struct TrashLimit {
  std::string size;  // or "none"
};
struct ShowSizes {
  std::string scope;
};
struct CreateTable {
  std::string table;
  std::string columns;
  std::string partitioned_by;
  std::string format = "orc";
  std::vector<std::string> clustered_by;
  int32_t buckets = 0;
  std::string sorted_by;
  bool external = false;
  std::string location;
  std::vector<std::string> properties;  // k=v
};
struct RegisterTable {
  std::string table;
  std::string directory;
  std::string ddl_file;
  std::string write_ids;
  std::string txns;
  bool convert = false;
};
struct SetProperties {
  std::string table;
  std::vector<std::string> properties;  // k=v
  std::vector<std::string> unset;       // k
};
struct DropTable {
  std::string table;
  bool purge = false;
};
struct RenameTable {
  std::string table;
  std::string new_name;
};
struct AlterTable {
  std::string table;
  std::vector<std::pair<std::string, std::string>> changes;  // option and value, in order
};
struct AddPartitions {
  std::vector<std::string> resources;  // DB.TABLE/PART
};
struct DropPartitions {
  std::vector<std::string> resources;
};
struct ShowPartitions {
  std::string table;
};
struct ShowDatabases {};
struct CreateDatabase {
  std::string database;
  std::string comment;
};
struct DropDatabase {
  std::string database;
};
struct Export {
  std::string table;
  std::string directory;
};
struct Import {
  std::string directory;
  std::vector<std::string> ddl;  // files and directories
  std::string write_ids_file;
  std::string txns;
  std::vector<std::string> only;
  std::string name;
  std::string location;
  hive::ConnectionOptions metastore;  // instead of the directory
};
struct Assess : Import {
  std::string html;
};
struct UpgradeCheck {
  std::string directory;
  std::vector<std::string> only;
};
struct Read {
  std::string resource;  // DB.TABLE[/PART]
  bool row_ids = false;
  std::string where;
  int64_t split_bytes = 0;  // print splits of this size instead of rows
  std::optional<std::string> as_of;
};
struct Erase {
  std::string table;
  std::string where;
  std::string bucket_retention;
};
struct Replicate {
  std::vector<std::string> tables;  // DB.TABLE or DB.*
  std::string target;
  Credentials credentials;            // for the target, where they differ
  std::string every;                  // empty: once
  hive::ConnectionOptions metastore;  // in place of a target
};
struct Failback : Replicate {};
struct Promote {
  std::vector<std::string> tables;
  bool abandon_failback = false;
  hive::ConnectionOptions metastore;
};
struct ReadSplits {
  bool row_ids = false;
};
struct Sql {
  std::vector<std::string> statements;
  std::vector<std::string> files;
  std::string database;
  std::vector<std::string> variables;  // NAME=VALUE
  std::vector<std::string> settings;   // the same
  bool continue_on_error = false;
  bool echo = false;
  bool timing = false;
};
struct IcebergSync {
  std::string source;
  std::string target;
  hive::ConnectionOptions metastore;  // instead of Skep's catalog
  iceberg::RestOptions rest;          // likewise
  std::string location;
  std::string format = "parquet";
  std::string every;  // empty: once
  std::string keep = "1d";
  std::string deletes;  // empty: as at the last sync
  std::vector<std::string> accepted_losses;
  bool overwrite = false;
  bool verify = false;
  bool cutover = false;
};
struct KafkaInput {
  std::string brokers;  // empty: the input is files
  std::string topic;
  std::string config_file;
  std::string registry;
  std::string key_format;  // empty: detect
  std::string key_column;
  std::string partition_column;
  std::string offset_column;
  std::string time_column;
  std::vector<std::string> encoded_as;
  std::string unavailable_value;
  bool add_columns = false;
  std::string reject_table;
  bool ignore_tombstones = false;
  bool ignore_expired_tombstones = false;
  bool whole_documents = false;
  std::string start = "earliest";
  std::vector<std::string> skip_to;
  std::vector<std::string> rewind;
  bool until_end = false;
};
struct Ingest {
  std::string resource;  // DB.TABLE[/PART]
  std::vector<std::string> files;
  bool create = false;
  std::vector<std::string> partitioned_by;
  std::string stored_as = "orc";
  bool overwrite = false;
  std::vector<std::string> commit_every;  // rows or spans
  int32_t batch_size = 0;
  std::vector<std::string> merge_on;
  std::string when_matched = "update";
  std::string when_not_matched;
  std::string memory_limit;  // empty: the default
  std::string source;
  std::string format;  // empty: detect
  std::string delimiter;
  bool no_header = false;
  bool no_quoting = false;
  std::string escapes;  // "none", "quoted", "all"; empty: detect
  std::string binary;   // "text", "hex", "base64", "escaped"
  bool keep_blank_rows = false;
  bool skip_blank_rows = false;
  bool keep_all_rows = false;
  int32_t header_rows = 0;
  int32_t skip_footer = 0;
  int32_t skip_lines = 0;
  bool no_path_partitions = false;
  std::optional<std::string> null_text;
  std::string encoding;
  std::string date_order;  // "dmy", "mdy"
  std::string decimal;     // "point", "comma"
  bool ignore_extra_columns = false;
  KafkaInput kafka;
};
struct Load {
  std::string resource;  // DB.TABLE[/PART]
  std::vector<std::string> files;
  bool overwrite = false;
};
struct TruncateTable {
  std::string resource;  // DB.TABLE[/PART]
};
// The arguments of commands that read a table without a server.
struct TableDirectory {
  std::string directory;
  std::string write_ids;
  std::string txns;
  std::string ddl_file;
};
struct Dump : TableDirectory {
  bool stats = false;
};
struct CheckDirectory : TableDirectory {};
struct CompactDirectory : TableDirectory {
  std::string output;
  std::string naming = "hive3";
};
struct Orc {
  std::string file;
  bool rows = false;
  int64_t from = 0;    // position of the first row
  int64_t length = 0;  // as if the file ended there; 0: the whole file
};

using Command = std::variant<Status,
                             Backup,
                             Reload,
                             ShowWorkers,
                             ShowSettings,
                             HandOver,
                             Doctor,
                             AcceptFiles,
                             Repair,
                             AcceptWarehouse,
                             Move,
                             Erase,
                             Replicate,
                             Promote,
                             Failback,
                             CreateToken,
                             DescribeObject,
                             ExplainTransaction,
                             ConvertConfig,
                             PrintText,
                             ShowTransactions,
                             ShowLocks,
                             ShowCompactions,
                             ShowTables,
                             ShowTable,
                             ShowDeltas,
                             ShowSnapshot,
                             ExplainLock,
                             ExplainCleaner,
                             ExplainCompaction,
                             AbortTransactions,
                             ReleaseLock,
                             WatchEvents,
                             Compact,
                             CreateTable,
                             RegisterTable,
                             SetProperties,
                             DropTable,
                             RenameTable,
                             AlterTable,
                             AddPartitions,
                             DropPartitions,
                             ShowPartitions,
                             ShowDatabases,
                             CreateDatabase,
                             DropDatabase,
                             Export,
                             Import,
                             Assess,
                             UpgradeCheck,
                             ReadSplits,
                             Read,
                             Sql,
                             Ingest,
                             Load,
                             TruncateTable,
                             Dump,
                             Orc,
                             CheckDirectory,
                             CompactDirectory,
                             CancelCompactions,
                             TrashList,
                             TrashRestore,
                             TrashEmpty,
                             TrashLimit,
                             ShowSizes,
                             IcebergSync>;

struct Invocation {
  GlobalOptions global;
  Command command;
  std::string words;  // "show transactions", for messages
};

}  // namespace skep::cli
