#include "client/cli/arguments/command_definitions.h"

#include <memory>

#include <CLI/CLI.hpp>

#include "client/cli/arguments/command_builder.h"
#include "client/cli/output/human.h"
#include "storage/base/text.h"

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

namespace {

void AddTableDirectory(CLI::App& command, TableDirectory& options) {
  command.add_option("directory", options.directory, "a table or partition directory")
      ->required()
      ->check(CheckNotEmpty);
  command
      .add_option("--write-ids",
                  options.write_ids,
                  "DB.T:HIGH:MIN_OPEN:OPEN,…:ABORTED,…; default: every write id is visible")
      ->type_name("LIST");
  command
      .add_option(
          "--txns", options.txns, "HIGH:MIN_OPEN:OPEN,…:ABORTED,…; default: every _vN is committed")
      ->type_name("LIST");
  command.add_option("--ddl", options.ddl_file, "file with Hive's SHOW CREATE TABLE; - for stdin")
      ->type_name("FILE");
}

void AddCancel(CLI::App& parent, const Choose& choose, const std::string& name) {
  Add<CancelCompactions>(
      parent,
      choose,
      name,
      "Cancels queued or running compactions.\n\nExample:\n  skepctl " + parent.get_name() + " " +
          name + " 12 13\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("ids", draft.ids, "compaction ids")->required()->check(CheckId);
      },
      [](auto& draft) {
        for (const std::string& id : draft.ids) draft.options.ids.push_back(IdOf(id));
      });
}

void DefineTables(CLI::App& app, const Choose& choose) {
  CLI::App& create = *app.add_subcommand("create", "Creates a table or a database.");
  create.require_subcommand(1);
  Add<CreateTable>(
      create,
      choose,
      "table",
      "Creates a table and its directory; the database is created if needed.\n\nExamples:\n"
      "  skepctl create table sales.orders --columns 'order_id bigint, status string, amount "
      "decimal(12,2)' \\\n"
      "      --partitioned-by 'order_date date'\n"
      "  skepctl create table logs.raw --columns 'line string' --format text\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("table", draft.options.table, "DB.TABLE")->required();
        command
            .add_option("--columns", draft.options.columns, "'name type, …' with Hive's type names")
            ->type_name("COLUMNS")
            ->required();
        command.add_option("--partitioned-by", draft.options.partitioned_by, "'name type, …'")
            ->type_name("COLUMNS");
        command
            .add_option("--format",
                        draft.options.format,
                        "orc (full ACID), text, jsonl, parquet, avro (insert-only)")
            ->type_name("FORMAT")
            ->capture_default_str();
        auto* clustered =
            command.add_option("--clustered-by", draft.options.clustered_by, "bucket columns")
                ->type_name("A,B")
                ->delimiter(',')
                ->allow_extra_args(false);
        clustered->needs(
            command.add_option("--buckets", draft.options.buckets, "number of buckets")
                ->type_name("N")
                ->check(CheckId)
                ->needs(clustered));
        command
            .add_option("--sorted-by", draft.options.sorted_by, "order of the rows in each file")
            ->type_name("'A,B DESC'");
        command.add_flag("--external", draft.options.external, "Skep never writes its files");
        command.add_option("--location", draft.options.location, "default: FIRST_ROOT/DB.db/TABLE")
            ->type_name("DIR");
        command.add_option("--set", draft.options.properties, "a table property; may be repeated")
            ->type_name("KEY=VALUE")
            ->take_all()
            ->expected(1);
      });
  CLI::App& registering = *app.add_subcommand("register", "Registers an existing table.");
  registering.require_subcommand(1);
  Add<RegisterTable>(
      registering,
      choose,
      "table",
      "Registers an existing table directory, without changing it.\n\nExamples:\n"
      "  skepctl register table sales.orders /warehouse/sales.db/orders --ddl orders.sql\n"
      "  skepctl register table sales.orders /warehouse/sales.db/orders --write-ids "
      "'sales.orders:9:::4' --txns all\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("table", draft.options.table, "DB.TABLE")->required();
        command.add_option("directory", draft.options.directory, "the table's directory")
            ->required();
        command
            .add_option(
                "--ddl", draft.options.ddl_file, "file with Hive's SHOW CREATE TABLE; - for stdin")
            ->type_name("FILE");
        command
            .add_option(
                "--write-ids",
                draft.options.write_ids,
                "DB.T:HIGH:MIN_OPEN:OPEN,…:ABORTED,…; default: everything on disk is committed")
            ->type_name("LIST");
        command
            .add_option(
                "--txns",
                draft.options.txns,
                "HIGH:MIN_OPEN:OPEN,…:ABORTED,… or all: which _vN directories are committed")
            ->type_name("LIST");
        command.add_flag("--convert",
                         draft.options.convert,
                         "make a non-transactional ORC table full ACID; Hive must stop writing it");
      });
  CLI::App& setting = *app.add_subcommand("set", "Sets table properties.");
  setting.require_subcommand(1);
  Add<SetProperties>(
      setting,
      choose,
      "properties",
      "Sets and removes properties of a table, and prints the result.\n\nExamples:\n"
      "  skepctl set properties sales.orders orc.compress=zstd NO_AUTO_COMPACTION=true\n"
      "  skepctl set properties sales.orders --unset NO_AUTO_COMPACTION\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("table", draft.options.table, "DB.TABLE")->required();
        command.add_option("properties", draft.options.properties, "KEY=VALUE …");
        command.add_option("--unset", draft.options.unset, "a property to remove; may be repeated")
            ->type_name("KEY")
            ->take_all()
            ->expected(1);
      });
  CLI::App& drop = *app.add_subcommand("drop", "Drops a table, a partition or a database.");
  drop.require_subcommand(1);
  Add<DropTable>(
      drop,
      choose,
      "table",
      "Removes a table from the registry under an EXCLUSIVE lock; its files stay unless --purge is "
      "given.\n\nExamples:\n"
      "  skepctl drop table sales.orders\n"
      "  skepctl drop table sales.orders --yes --timeout 5m\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("table", draft.options.table, "DB.TABLE")->required();
        command.add_flag("--purge", draft.options.purge, "delete its directory, without the trash");
      });
}

void DefineWork(CLI::App& app, const Choose& choose) {
  Add<Compact>(
      app,
      choose,
      "compact",
      "Enqueues a compaction; of a partitioned table, one for each partition.\n\nExamples:\n"
      "  skepctl compact sales.orders --type major --wait\n"
      "  skepctl compact sales.orders/order_date=2026-10-01 --type minor\n"
      "  skepctl compact sales.orders --type rebalance --buckets 8 --dry-run\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("resource", draft.options.resource, "DB.TABLE or DB.TABLE/PARTITION")
            ->required();
        command.add_option("--type", draft.options.type, "major, minor or rebalance")
            ->type_name("TYPE")
            ->required()
            ->check(CLI::IsMember({"major", "minor", "rebalance"}, CLI::ignore_case));
        command
            .add_option(
                "--buckets", draft.id, "files that a rebalance writes; default: as many as now")
            ->type_name("N")
            ->check(CheckId);
        command
            .add_option("--order-by", draft.options.order_by, "columns that a rebalance sorts by")
            ->type_name("'A, B DESC'");
        command.add_option("--pool", draft.options.pool, "worker pool; default: the table's")
            ->type_name("POOL");
        command.add_flag("--wait",
                         draft.options.wait,
                         "wait until the result is visible, or until Ctrl-C or --timeout");
      },
      [](auto& draft) { draft.options.buckets = IdOf(draft.id); });
  CLI::App& cancel = *app.add_subcommand("cancel", "Cancels compactions.");
  cancel.require_subcommand(1);
  AddCancel(cancel, choose, "compaction");
  CLI::App& abort = *app.add_subcommand("abort", "Aborts transactions or compactions.");
  abort.require_subcommand(1);
  Add<AbortTransactions>(
      abort,
      choose,
      "transactions",
      "Aborts open transactions: by id, user or age. Their writes are "
      "lost.\n\nExamples:\n"
      "  skepctl abort transactions 812 815\n"
      "  skepctl abort transactions --user etl --older-than 2d --dry-run\n",
      [](CLI::App& command, auto& draft) {
        auto* ids = command.add_option("ids", draft.ids, "transaction ids")->check(CheckId);
        command.add_option("--user", draft.options.user, "all of this user's")
            ->type_name("USER")
            ->excludes(ids);

        command.add_option("--older-than", draft.span, "all older than this, such as 2h")
            ->type_name("SPAN")
            ->check(CheckSpan)
            ->excludes(ids);
      },
      [](auto& draft) {
        for (const std::string& id : draft.ids) draft.options.ids.push_back(IdOf(id));
        if (!draft.span.empty()) draft.options.older_than = ParseSpan(draft.span);
      });
  AddCancel(abort, choose, "compactions");
  CLI::App& release = *app.add_subcommand("release", "Releases a lock.");
  release.require_subcommand(1);
  Add<ReleaseLock>(
      release,
      choose,
      "lock",
      "Releases a waiting lock, or one held outside a transaction.\n\nExample:\n  skepctl release "
      "lock 42\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("lock", draft.id, "its id")->required()->check(CheckId);
        command.add_flag("--force",
                         draft.options.force,
                         "release a lock of an open transaction, which can then only abort");
      },
      [](auto& draft) { draft.options.lock = IdOf(draft.id); });
}

void DefineRows(CLI::App& app, const Choose& choose) {
  Add<Read>(app,
            choose,
            "read",
            "Prints a table's current rows.\n\nExamples:\n"
            "  skepctl read sales.orders --where 'status = \"NEW\" AND amount > 10' --limit 20\n"
            "  skepctl read sales.orders/order_date=2026-10-01 --row-ids -o jsonl\n"
            "  skepctl read sales.orders --columns order_id,status -o csv\n",
            [](CLI::App& command, auto& draft) {
              command
                  .add_option("resource", draft.options.resource, "DB.TABLE or DB.TABLE/PARTITION")
                  ->required();
              command.add_flag("--row-ids", draft.options.row_ids, "include each row's id");
              command
                  .add_option("--where",
                              draft.options.where,
                              "comparisons, IN, BETWEEN, IS [NOT] NULL, joined by AND")
                  ->type_name("CONDITIONS");
              command
                  .add_option("--as-of",
                              draft.options.as_of,
                              "a past version, or a time, which is UTC unless it says otherwise")
                  ->type_name("VERSION|TIME");
              command
                  .add_option("--splits",
                              draft.options.split_bytes,
                              "print splits of this size, such as 128M, for read-splits")
                  ->type_name("SIZE")
                  ->transform(CLI::AsSizeValue(false).description(""))
                  ->check(CheckId);
            });
  Add<ReadSplits>(app,
                  choose,
                  "read-splits",
                  "Prints the rows of the splits on standard input, without a server.\n\nExample:\n"
                  "  skepctl read sales.orders --splits 128M | parallel --pipe -N1 skepctl "
                  "read-splits -o jsonl\n",
                  [](CLI::App& command, auto& draft) {
                    command.add_flag("--row-ids", draft.options.row_ids, "include each row's id");
                  });
  Add<Dump>(app,
            choose,
            "dump",
            "Prints the rows of any ACID directory, without a server, one JSON object a "
            "line.\n\nExamples:\n"
            "  skepctl dump /warehouse/sales.db/orders -o jsonl\n"
            "  skepctl dump /warehouse/sales.db/orders --write-ids 'sales.orders:9:7:7:4' --ddl "
            "orders.sql --stats\n",
            [](CLI::App& command, auto& draft) {
              AddTableDirectory(command, draft.options);
              command.add_flag("--stats", draft.options.stats, "report what was read and skipped");
            });
  Add<Orc>(
      app,
      choose,
      "orc",
      "Shows an ORC file's schema, metadata, statistics and stripes, or its rows. Needs no "
      "server.\n\nExamples:\n"
      "  skepctl orc /warehouse/sales.db/orders/delta_0000001_0000001_0000/bucket_00000\n"
      "  skepctl orc bucket_00000 --rows --columns order_id,status --limit 5\n"
      "  skepctl orc bucket_00000 --json\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("file", draft.options.file, "an ORC file")->required();
        command.add_flag(
            "--rows", draft.options.rows, "print its rows, including deleted ones, as JSON lines");
        command.add_option("--from", draft.id, "with --rows: position of the first one, from 0")
            ->type_name("POSITION")
            ->check([](const std::string& text) { return text == "0" ? "" : CheckId(text); });
        command
            .add_option("--length",
                        draft.span,
                        "read only this many bytes; default: from its _flush_length file")
            ->type_name("BYTES")
            ->check(CheckId);
      },
      [](auto& draft) {
        draft.options.from = IdOf(draft.id);
        draft.options.length = IdOf(draft.span);
      });
}

void DefineLocal(CLI::App& app, const Choose& choose) {
  Add<CheckDirectory>(
      app,
      choose,
      "check",
      "Reads a whole table directory and reports problems (exit code 8). Needs no server, but only "
      "a "
      "server knows which files are missing.\n\n"
      "Example:\n  skepctl check /warehouse/sales.db/orders --ddl orders.sql\n",
      [](CLI::App& command, auto& draft) { AddTableDirectory(command, draft.options); });
  Add<CompactDirectory>(
      app,
      choose,
      "compact-dir",
      "Writes a fully compacted copy of a table directory, without a server.\n\nExamples:\n"
      "  skepctl compact-dir /warehouse/sales.db/orders --output /tmp/orders\n"
      "  skepctl compact-dir orders --output orders.new --write-ids 'sales.orders:9:::4' "
      "--dry-run\n",
      [](CLI::App& command, auto& draft) {
        AddTableDirectory(command, draft.options);
        command.add_option("--output", draft.options.output, "a new or empty directory")
            ->type_name("DIR")
            ->required()
            ->check(CheckNotEmpty);
        command.add_option("--naming", draft.options.naming, "hive3 (base_N) or hive4 (base_N_vT)")
            ->type_name("NAMING")
            ->capture_default_str()
            ->check(CLI::IsMember({"hive3", "hive4"}, CLI::ignore_case));
      });
}

constexpr char kTrashTarget[] = "DB.TABLE[/PARTITION], or a directory (needs no server)";

void DefineTrash(CLI::App& app, const Choose& choose) {
  CLI::App& trash = *app.add_subcommand("trash", "Manages what the cleaner removed.");
  trash.require_subcommand(1);
  Add<TrashList>(
      trash,
      choose,
      "list",
      "Lists the batches in a table's trash.\n\nExample:\n  skepctl trash list sales.orders\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("table", draft.options.target, kTrashTarget)->required();
      });
  Add<TrashRestore>(
      trash,
      choose,
      "restore",
      "Moves one batch out of the trash. Never overwrites.\n\nExample:\n"
      "  skepctl trash restore sales.orders 20261001T120000.123Z-replaced\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("table", draft.options.target, kTrashTarget)->required();
        command.add_option("batch", draft.options.batch, "from trash list")->required();
        command
            .add_option("--to",
                        draft.options.to,
                        "outside the table, on the same filesystem; default: where it was")
            ->type_name("DIR")
            ->check(CheckNotEmpty);
      });
}

}  // namespace

void DefineCommands(CLI::App& app, const Choose& choose) {
  Add<Status>(app,
              choose,
              "status",
              "Shows the server's status.\n\nExample:\n  skepctl status --json\n",
              [](CLI::App&, auto&) {});
  DefineShow(app, choose);
  DefineExplain(app, choose);
  DefineWatch(app, choose);
  DefineRows(app, choose);
  DefineWrites(app, choose);
  DefineWork(app, choose);
  DefineLocal(app, choose);
  DefineTrash(app, choose);
  DefineTables(app, choose);
  DefineCatalog(app, choose);
  DefineOperations(app, choose);
}

}  // namespace skep::cli
