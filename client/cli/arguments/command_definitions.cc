#include "client/cli/arguments/command_definitions.h"

#include <algorithm>

#include <CLI/CLI.hpp>

#include "client/cli/arguments/command_builder.h"
#include "client/cli/output/human.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"

namespace skep::cli {

std::string CheckId(const std::string& text) {
  std::optional<int64_t> id = ParseInt64(text);
  return id.has_value() && *id > 0 ? "" : "'" + Printable(text) + "' is not a number above zero";
}

std::string CheckSpan(const std::string& text) {
  return ParseSpan(text).has_value()
             ? ""
             : "'" + Printable(text) + "' is not a span of time above zero, such as 500ms, 30s, 2h";
}

int64_t IdOf(const std::string& text) { return ParseInt64(text).value_or(0); }

CLI::Option* AddId(CLI::App& command, const char* name, int64_t& id, const char* help) {
  const auto store = [&id](const std::string& text) { id = IdOf(text); };
  return command.add_option_function<std::string>(name, store, help)->check(CheckId);
}

CLI::Option* AddIds(CLI::App& command, std::vector<int64_t>& ids, const char* help) {
  using Texts = std::vector<std::string>;
  const auto store = [&ids](const Texts& texts) { ids = Transformed(texts, IdOf); };
  return command.add_option_function<Texts>("ids", store, help)->check(CheckId);
}

CLI::Option* AddSpan(CLI::App& command,
                     const char* name,
                     std::optional<std::chrono::milliseconds>& span,
                     const char* help) {
  const auto store = [&span](const std::string& text) { span = ParseSpan(text); };
  return command.add_option_function<std::string>(name, store, help)
      ->type_name("SPAN")
      ->check(CheckSpan);
}

void AddPartitionCondition(CLI::App& command, std::string& where) {
  command.add_option("--where", where, "conditions on partition columns, joined by AND")
      ->type_name("CONDITIONS")
      ->check(CheckNotEmpty);
}

namespace {

void AddTableDirectory(CLI::App& command, TableDirectory& options) {
  command.add_option("directory", options.directory, "a table or partition directory")
      ->required()
      ->check(CheckNotEmpty);
  command
      .add_option("--write-ids",
                  options.write_ids,
                  "DB.T:HIGH:MIN_OPEN:OPEN,…:ABORTED,…, or all; dump and compact-dir "
                  "otherwise ask the server about its tables")
      ->type_name("LIST");
  command
      .add_option(
          "--txns", options.txns, "HIGH:MIN_OPEN:OPEN,…:ABORTED,…; default: every _vN is committed")
      ->type_name("LIST");
  command.add_option("--ddl", options.ddl_file, "file with Hive's SHOW CREATE TABLE; - for stdin")
      ->type_name("FILE");
}

void AddCancel(const CommandGroup& parent, const std::string& name) {
  const std::string words = "  skepctl " + parent.app().get_name() + " " + name;
  parent.Add<CancelCompactions>(
      name,
      "Cancels queued or running compactions.\n\nExamples:\n" + words + " 12 13\n" + words +
          " '*.*'\n",
      [](CLI::App& command, auto& options) {
        command.add_option("targets", options.targets, "compaction ids, or what `compact` takes")
            ->required()
            ->check([](const std::string& text) {
              return text.find_first_not_of("-0123456789") == text.npos ? CheckId(text) : "";
            });
        AddPartitionCondition(command, options.where);
      });
}

void DefineTables(const CommandGroup& app) {
  const CommandGroup create = app.AddGroup("create", "Creates a table or a database.");
  create.Add<CreateTable>(
      "table",
      "Creates a table and its directory; the database is created if needed.\n\nExamples:\n"
      "  skepctl create table sales.orders --columns 'order_id bigint, status string, amount "
      "decimal(12,2)' \\\n"
      "      --partitioned-by 'order_date date'\n"
      "  skepctl create table logs.raw --columns 'line string' --format text\n",
      [](CLI::App& command, auto& options) {
        command.add_option("table", options.table, "DB.TABLE")->required();
        command.add_option("--columns", options.columns, "'name type, …' with Hive's type names")
            ->type_name("COLUMNS")
            ->required();
        command.add_option("--partitioned-by", options.partitioned_by, "'name type, …'")
            ->type_name("COLUMNS");
        command
            .add_option("--format",
                        options.format,
                        "orc (full ACID), text, jsonl, parquet, avro (insert-only)")
            ->type_name("FORMAT")
            ->capture_default_str();
        auto* clustered =
            AddList(command, "--clustered-by", options.clustered_by, "bucket columns");
        clustered->needs(command.add_option("--buckets", options.buckets, "number of buckets")
                             ->type_name("N")
                             ->check(CheckId)
                             ->needs(clustered));
        command.add_option("--sorted-by", options.sorted_by, "order of the rows in each file")
            ->type_name("'A,B DESC'");
        command.add_flag("--external", options.external, "Skep never writes its files");
        command.add_option("--location", options.location, "default: FIRST_ROOT/DB.db/TABLE")
            ->type_name("DIR");
        command.add_option("--set", options.properties, "a table property; may be repeated")
            ->type_name("KEY=VALUE")
            ->take_all()
            ->expected(1);
      });
  const CommandGroup registering = app.AddGroup("register", "Registers an existing table.");
  registering.Add<RegisterTable>(
      "table",
      "Registers an existing table directory, without changing it.\n\nExamples:\n"
      "  skepctl register table sales.orders /warehouse/sales.db/orders --ddl orders.sql\n"
      "  skepctl register table sales.orders /warehouse/sales.db/orders --write-ids "
      "'sales.orders:9:::4' --txns all\n",
      [](CLI::App& command, auto& options) {
        command.add_option("table", options.table, "DB.TABLE")->required();
        command.add_option("directory", options.directory, "the table's directory")->required();
        command
            .add_option(
                "--ddl", options.ddl_file, "file with Hive's SHOW CREATE TABLE; - for stdin")
            ->type_name("FILE");
        command
            .add_option(
                "--write-ids",
                options.write_ids,
                "DB.T:HIGH:MIN_OPEN:OPEN,…:ABORTED,…; default: everything on disk is committed")
            ->type_name("LIST");
        command
            .add_option(
                "--txns",
                options.txns,
                "HIGH:MIN_OPEN:OPEN,…:ABORTED,… or all: which _vN directories are committed")
            ->type_name("LIST");
        command.add_flag("--convert",
                         options.convert,
                         "make a non-transactional ORC table full ACID; Hive must stop writing it");
      });
  const CommandGroup setting = app.AddGroup("set", "Sets table properties.");
  setting.Add<SetProperties>(
      "properties",
      "Sets and removes properties of a table, and prints the result.\n\nExamples:\n"
      "  skepctl set properties sales.orders orc.compress=zstd NO_AUTO_COMPACTION=true\n"
      "  skepctl set properties sales.orders --unset NO_AUTO_COMPACTION\n",
      [](CLI::App& command, auto& options) {
        command.add_option("table", options.table, "DB.TABLE")->required();
        command.add_option("properties", options.properties, "KEY=VALUE …");
        command.add_option("--unset", options.unset, "a property to remove; may be repeated")
            ->type_name("KEY")
            ->take_all()
            ->expected(1);
      });
  const CommandGroup drop = app.AddGroup("drop", "Drops a table, a partition or a database.");
  drop.Add<DropTable>(
      "table",
      "Removes a table from the catalog.\n"
      "It takes an EXCLUSIVE lock. The files stay unless --purge is given.\n\nExamples:\n"
      "  skepctl drop table sales.orders\n"
      "  skepctl drop table sales.orders --yes --timeout 5m\n",
      [](CLI::App& command, auto& options) {
        command.add_option("table", options.table, "DB.TABLE")->required();
        command.add_flag("--purge", options.purge, "delete its directory, without the trash");
      });
}

void DefineWork(const CommandGroup& app) {
  app.Add<Compact>(
      "compact",
      "Queues compactions of a database, a table or some partitions.\n"
      "Each partition gets its own.\n\nExamples:\n"
      "  skepctl compact sales.orders --type major --wait\n"
      "  skepctl compact '*.*' --due --wait\n"
      "  skepctl compact sales --where 'order_date >= \"2026-10-01\"' --type minor\n"
      "  skepctl compact sales.orders --type rebalance --buckets 8 --dry-run\n"
      "  skepctl compact '*.*' --upgrade\n",
      [](CLI::App& command, auto& options) {
        command.add_option("resource", options.resource, kTargetHelp)
            ->required()
            ->check(CheckNotEmpty);
        AddPartitionCondition(command, options.where);
        command.add_flag("--due", options.due, "only the partitions that are due, costliest first");
        command
            .add_option("--type", options.type, "major, minor or rebalance; optional with --due")
            ->type_name("TYPE")
            ->check(CLI::IsMember({"major", "minor", "rebalance"}, CLI::ignore_case));
        AddId(command,
              "--buckets",
              options.buckets,
              "files that a rebalance writes; default: by their size, or as many as now")
            ->type_name("N");
        command.add_option("--file-size", options.file_size, "their size; default: the table's")
            ->type_name("SIZE")
            ->excludes("--buckets");
        command.add_option("--order-by", options.order_by, "columns that a rebalance sorts by")
            ->type_name("'A, B DESC'");
        command.add_flag("--upgrade", options.upgrade, "rewrite Hive 2's files, and wait for that");
        command.add_option("--pool", options.pool, "worker pool; default: the table's")
            ->type_name("POOL");
        command.add_flag("--wait",
                         options.wait,
                         "wait until the result is visible, or until Ctrl-C or --timeout");
      });
  const CommandGroup cancel = app.AddGroup("cancel", "Cancels compactions.");
  AddCancel(cancel, "compaction");
  const CommandGroup abort = app.AddGroup("abort", "Aborts transactions or compactions.");
  abort.Add<AbortTransactions>(
      "transactions",
      "Aborts open transactions by id, user or age.\n"
      "Their writes are lost.\n\nExamples:\n"
      "  skepctl abort transactions 812 815\n"
      "  skepctl abort transactions --user etl --older-than 2d --dry-run\n",
      [](CLI::App& command, auto& options) {
        auto* ids = AddIds(command, options.ids, "transaction ids");
        command.add_option("--user", options.user, "all of this user's")
            ->type_name("USER")
            ->excludes(ids);
        AddSpan(command, "--older-than", options.older_than, "all older than this, such as 2h")
            ->excludes(ids);
      });
  AddCancel(abort, "compactions");
  const CommandGroup release = app.AddGroup("release", "Releases a lock.");
  release.Add<ReleaseLock>(
      "lock",
      "Releases a waiting lock, or one held outside a transaction.\n\nExample:\n  skepctl release "
      "lock 42\n",
      [](CLI::App& command, auto& options) {
        AddId(command, "lock", options.lock, "its id")->required();
        command.add_flag("--force",
                         options.force,
                         "release a lock of an open transaction, which can then only abort");
      });
}

void DefineRows(const CommandGroup& app) {
  app.Add<Read>(
      "read",
      "Prints a table's current rows.\n\nExamples:\n"
      "  skepctl read sales.orders --where 'status = \"NEW\" AND amount > 10' --limit 20\n"
      "  skepctl read sales.orders/order_date=2026-10-01 --row-ids -o jsonl\n"
      "  skepctl read sales.orders --columns order_id,status -o csv\n",
      [](CLI::App& command, auto& options) {
        command.add_option("resource", options.resource, "DB.TABLE or DB.TABLE/PARTITION")
            ->required();
        command.add_flag("--row-ids", options.row_ids, "include each row's id");
        command
            .add_option(
                "--where", options.where, "comparisons, IN, BETWEEN, IS [NOT] NULL, joined by AND")
            ->type_name("CONDITIONS");
        command
            .add_option("--as-of",
                        options.as_of,
                        "a past version, or a time, which is UTC unless it says otherwise")
            ->type_name("VERSION|TIME");
        command
            .add_option("--splits",
                        options.split_bytes,
                        "print splits of this size, such as 128M, for read-splits")
            ->type_name("SIZE")
            ->transform(CLI::AsSizeValue(false).description(""))
            ->check(CheckId);
      });
  app.Add<ReadSplits>("read-splits",
                      "Reads parts of a table that read --splits has planned.\nIt takes these "
                      "splits from standard input, and needs no server.\n\nExample:\n"
                      "  skepctl read sales.orders --splits 128M | parallel --pipe -N1 skepctl "
                      "read-splits -o jsonl\n",
                      [](CLI::App& command, auto& options) {
                        command.add_flag("--row-ids", options.row_ids, "include each row's id");
                      });
  app.Add<Dump>(
      "dump",
      "Prints the rows of a table directory, registered or not.\n"
      "By default each row is one JSON object on a line.\n\nExamples:\n"
      "  skepctl dump /warehouse/sales.db/orders -o jsonl\n"
      "  skepctl dump /warehouse/sales.db/orders --write-ids 'sales.orders:9:7:7:4' --ddl "
      "orders.sql --stats\n",
      [](CLI::App& command, auto& options) {
        AddTableDirectory(command, options);
        command.add_flag("--stats", options.stats, "report what was read and skipped");
      });
  app.Add<Orc>(
      "orc",
      "Describes an ORC file, or prints its rows.\n"
      "It shows the schema, metadata, statistics and stripes, and needs no server.\n\nExamples:\n"
      "  skepctl orc /warehouse/sales.db/orders/delta_0000001_0000001_0000/bucket_00000\n"
      "  skepctl orc bucket_00000 --rows --columns order_id,status --limit 5\n"
      "  skepctl orc bucket_00000 --json\n",
      [](CLI::App& command, auto& options) {
        command.add_option("file", options.file, "an ORC file")->required();
        command.add_flag(
            "--rows", options.rows, "print its rows, including deleted ones, as JSON lines");
        const auto store = [&options](const std::string& text) { options.from = IdOf(text); };
        command
            .add_option_function<std::string>(
                "--from", store, "with --rows: position of the first one, from 0")
            ->type_name("POSITION")
            ->check([](const std::string& text) { return text == "0" ? "" : CheckId(text); });
        AddId(command,
              "--length",
              options.length,
              "read only this many bytes; default: from its _flush_length file")
            ->type_name("BYTES");
      });
}

void DefineLocal(const CommandGroup& app) {
  app.Add<CheckDirectory>(
      "check",
      "Reads a whole table directory and reports problems.\n"
      "With problems, the exit code is 8.\n"
      "It needs no server, but only a server knows which files are missing.\n\n"
      "Example:\n  skepctl check /warehouse/sales.db/orders --ddl orders.sql\n",
      [](CLI::App& command, auto& options) { AddTableDirectory(command, options); });
  app.Add<CompactDirectory>(
      "compact-dir",
      "Writes a compacted copy of a table directory, registered or not.\n\nExamples:\n"
      "  skepctl compact-dir /warehouse/sales.db/orders --output /tmp/orders\n"
      "  skepctl compact-dir orders --output orders.new --write-ids 'sales.orders:9:::4' "
      "--dry-run\n",
      [](CLI::App& command, auto& options) {
        AddTableDirectory(command, options);
        command.add_option("--output", options.output, "a new or empty directory")
            ->type_name("DIR")
            ->required()
            ->check(CheckNotEmpty);
        command.add_option("--naming", options.naming, "hive3 (base_N) or hive4 (base_N_vT)")
            ->type_name("NAMING")
            ->capture_default_str()
            ->check(CLI::IsMember({"hive3", "hive4"}, CLI::ignore_case));
      });
}

constexpr char kTrashTarget[] = "DB.TABLE[/PARTITION], or a directory (needs no server)";

void DefineTrash(const CommandGroup& app) {
  const CommandGroup trash =
      app.AddGroup("trash", "Lists, restores and deletes the files in the trash.");
  trash.Add<TrashList>(
      "list",
      "Lists the batches in a table's trash.\n\nExample:\n  skepctl trash list sales.orders\n",
      [](CLI::App& command, auto& options) {
        command.add_option("table", options.target, kTrashTarget)->required();
      });
  trash.Add<TrashRestore>(
      "restore",
      "Moves one batch out of the trash.\n"
      "It never overwrites a file.\n\nExample:\n"
      "  skepctl trash restore sales.orders 20261001T120000.123Z-replaced\n",
      [](CLI::App& command, auto& options) {
        command.add_option("table", options.target, kTrashTarget)->required();
        command.add_option("batch", options.batch, "from trash list")->required();
        command
            .add_option("--to",
                        options.to,
                        "outside the table, on the same filesystem; default: where it was")
            ->type_name("DIR")
            ->check(CheckNotEmpty);
      });
}

}  // namespace

bool CommandGroup::NeedsOptions(const std::string& name) const {
  return std::ranges::any_of(arguments_, [&](const std::string& word) {
    // These two describe all commands.
    return AsciiEqualsIgnoreCase(word, name) || AsciiEqualsIgnoreCase(word, "completion") ||
           AsciiEqualsIgnoreCase(word, "man");
  });
}

void DefineCommands(CLI::App& program,
                    const std::vector<std::string>& arguments,
                    const Choose& choose) {
  const CommandGroup app(program, arguments, choose);
  app.Add<Status>("status", "Shows the server's status.\n\nExample:\n  skepctl status --json\n");
  DefineShow(app);
  DefineExplain(app);
  DefineWatch(app);
  DefineRows(app);
  DefineWrites(app);
  DefineWork(app);
  DefineLocal(app);
  DefineTrash(app);
  DefineTables(app);
  DefineCatalog(app);
  DefineOperations(app);
}

}  // namespace skep::cli
