#include <CLI/CLI.hpp>

#include "client/cli/arguments/command_builder.h"
#include "client/cli/arguments/reference.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

void DefineWarehouseCommands(const CommandGroup& app) {
  app.Add<AcceptWarehouse>(
      "accept-warehouse",
      "Accepts a warehouse directory that the daemon does not recognize.\n"
      "It may be a new disk, an older copy or another store's warehouse. Nothing is "
      "deleted.\n\nExample:\n"
      "  skepctl accept-warehouse /warehouse --dry-run\n",
      [](CLI::App& command, auto& options) {
        command.add_option("root", options.root, "one of warehouse.roots")->required();
      });
  const CommandGroup move =
      app.AddGroup("move",
                   "Moves tables to another directory or to other storage.\n"
                   "It copies them, verifies the copy, and then switches to it.");
  const auto add = [&](Move::Scope scope, const char* name, const char* help, const char* source) {
    move.Add<Move>(name, help, [&](CLI::App& command, auto& options) {
      options.scope = scope;
      command.add_option(name, options.source, source)->required();
      command.add_option("destination", options.to, "a path or a URI")->required();
    });
  };
  add(Move::Scope::kTable,
      "table",
      "Moves a table to another directory.\n"
      "Run it again to resume.\n\nExample:\n"
      "  skepctl move table sales.orders s3://lake/warehouse/sales.db/orders\n",
      "DB.TABLE");
  add(Move::Scope::kDatabase,
      "database",
      "Moves the tables of a database into another directory.\n"
      "Run it again to resume.\n\n"
      "Example:\n  skepctl move database sales /disk2/warehouse/sales.db\n",
      "its name");
  add(Move::Scope::kWarehouse,
      "warehouse",
      "Moves all tables below one directory to another.\n"
      "Run it again to resume.\n\nExample:\n"
      "  skepctl move warehouse hdfs://nn:8020/warehouse s3://lake/warehouse --dry-run\n",
      "a present or former warehouse root");
}

void DefineDaemonCommands(const CommandGroup& app) {
  app.Group("show").Add<ShowWorkers>(
      "workers",
      "Lists the compaction workers and what each is doing.\n\nExample:\n  skepctl show workers\n");
  app.Group("show").Add<ShowSettings>(
      "settings",
      "Lists the running daemon's settings and where each comes from.\n\nExample:\n"
      "  skepctl show settings compactor\n",
      [](CLI::App& command, auto& options) {
        command.add_option("name", options.part, "only those whose name contains this");
      });
  app.Add<Reload>("reload",
                  "Makes the daemon read its configuration again.\n"
                  "It prints what has changed and what needs a restart.\n\nExample:\n"
                  "  skepctl reload\n");
}

void DefineSpaceCommands(const CommandGroup& app) {
  const auto add_scope = [](CLI::App& command, auto& options) {
    command.add_option("scope", options.scope, "DB or DB.TABLE; default: the whole warehouse")
        ->check(CheckNotEmpty);
  };
  app.Group("show").Add<ShowSizes>(
      "sizes",
      "Lists the space that transactional tables and their trash take.\n\nExample:\n  "
      "skepctl show sizes sales\n",
      add_scope);
  app.Group("trash").Add<TrashEmpty>(
      "empty",
      "Deletes the trash now.\n"
      "It first says which versions and dropped tables go with it.\n\nExample:\n  skepctl trash "
      "empty sales.orders --dry-run\n",
      add_scope);
  app.Group("trash").Add<TrashLimit>(
      "limit",
      "Limits the size of the trash.\n"
      "The server deletes the oldest trash whenever all of it exceeds that size.\n\nExample:\n  "
      "skepctl trash limit 200GiB\n",
      [](CLI::App& command, auto& options) {
        command.add_option("size", options.size, "such as 200GiB, or none")->required();
      });
}

CLI::Option* AddTablesAndTarget(CLI::App& command, Replicate& options, const char* target) {
  command.add_option("tables", options.tables, "DB.TABLE or DB.*")->required();
  auto* to = command.add_option("--to", options.target, target)->type_name("ENDPOINT");
  for (const auto& [flag, file] : {std::pair("tls-ca", &Credentials::tls_ca),
                                   std::pair("tls-cert", &Credentials::tls_cert),
                                   std::pair("tls-key", &Credentials::tls_key),
                                   std::pair("token-file", &Credentials::token_file)}) {
    command
        .add_option(std::string("--to-") + flag,
                    options.credentials.*file,
                    std::string("for that server, in place of --") + flag)
        ->type_name("FILE")
        ->needs(to);
  }
  return to;
}

void DefineReplicaCommands(const CommandGroup& app) {
  app.Add<Replicate>(
      "replicate",
      "Keeps replicas on another server, or follows a live Hive.\n"
      "Replicas are read-only copies, with the same write ids and row ids.\n"
      "The command copies only what is new, and needs access to both warehouses.\n"
      "With --metastore, it shows Hive's tables on this server instead, and copies "
      "nothing.\n\nExamples:\n"
      "  skepctl replicate 'sales.*' --to standby:7083 --every 1m\n"
      "  skepctl replicate 'sales.*' --metastore thrift://hive:9083 --every 1m\n",
      [](CLI::App& command, auto& options) {
        auto* to = AddTablesAndTarget(command, options, "the server that keeps the replicas");
        command.get_option("tables")->description("DB.TABLE, DB.* or *.*");
        hive::AddConnectionFlags(command, options.metastore, "Follow this Hive metastore in place")
            ->excludes(to);
        command.add_option("--every", options.every, "repeat until Ctrl-C, such as 1m")
            ->type_name("TIME");
      });
  app.Add<Failback>("failback",
                    "Hands promoted tables back to the server or the Hive they came from.\n"
                    "With --to, the promoted tables become replicas of that server again.\n"
                    "That site's present tables are kept under other names.\n"
                    "With --metastore, Hive takes the tables where they are. Run it again to "
                    "resume.\n\nExamples:\n"
                    "  skepctl failback 'sales.*' --endpoint standby:7083 --to main:7083\n"
                    "  skepctl failback 'sales.*' --metastore thrift://hive:9083\n",
                    [](CLI::App& command, auto& options) {
                      auto* to =
                          AddTablesAndTarget(command, options, "the server that they came from");
                      hive::AddConnectionFlags(
                          command, options.metastore, "Hand the tables to this Hive metastore")
                          ->excludes(to);
                    });
  app.Add<Promote>(
      "promote",
      "Ends the replication of tables, and makes them writable here.\n"
      "Replicas are taken as they are now, and their source is not needed.\n"
      "With --metastore, it takes over whole databases from Hive, which then cannot use "
      "them.\n\nExamples:\n"
      "  skepctl promote 'sales.*' --endpoint standby:7083\n"
      "  skepctl promote 'sales.*' --metastore thrift://hive:9083\n",
      [](CLI::App& command, auto& options) {
        command.add_option("tables", options.tables, "DB.TABLE, DB.* or *.*")->required();
        command.add_flag("--abandon-failback",
                         options.abandon_failback,
                         "although an unfinished failback has yet to bring the last writes");
        hive::AddConnectionFlags(command, options.metastore, "Take over from this Hive metastore");
      });
}

}  // namespace

void DefineOperations(const CommandGroup& app) {
  app.Group("explain").Add<ExplainTransaction>(
      "transaction",
      "Shows what a transaction holds, waits for and holds up.\n\nExample:\n  skepctl "
      "explain transaction 812\n",
      [](CLI::App& command, auto& options) {
        AddId(command, "transaction", options.txn, "its id")->required();
      });
  app.Add<DescribeObject>(
      "describe",
      "Describes one table, transaction, lock or compaction.\n\nExamples:\n"
      "  skepctl describe sales.orders\n  skepctl describe transaction 812\n",
      [](CLI::App& command, auto& options) {
        command
            .add_option("kind", options.kind, "table, transaction, lock or compaction; or DB.TABLE")
            ->required();
        command.add_option("name", options.name, "DB.TABLE, or an id");
      });
  app.Add<Doctor>("doctor",
                  "Looks for trouble on the server and says what to do about it.\n\nExample:\n  "
                  "skepctl doctor\n",
                  [](CLI::App& command, auto& options) {
                    command.add_flag(
                        "--quick", options.quick, "look only at the files of the smallest tables");
                  });
  app.Add<Repair>(
      "repair",
      "Makes a damaged or refused table readable again.\n"
      "It shows a plan and asks first. Nothing is deleted.\n\nExamples:\n  skepctl repair "
      "sales.orders --dry-run\n"
      "  skepctl repair sales.orders/day=2024-01-31 --from /backup/warehouse\n",
      [](CLI::App& command, auto& options) {
        command.add_option("table", options.target, "DB.TABLE[/PARTITION]")->required();
        command
            .add_option("--from",
                        options.from,
                        "a backup or replica of the table's directory, or of the warehouse")
            ->type_name("DIR")
            ->allow_extra_args(false);
        command
            .add_option("--committed",
                        options.committed,
                        "unknown writes to keep: all, or ids such as 5,7-9")
            ->type_name("WRITES");
        command.add_option("--aborted", options.aborted, "unknown writes to set aside")
            ->type_name("WRITES");
        command.add_flag(
            "--accept-loss", options.accept_loss, "go on although rows cannot be recovered");
        command.add_flag(
            "--strays", options.strays, "also set aside the files that readers only warn of");
      });
  app.Add<AcceptFiles>(
      "accept-files",
      "Accepts that files of a table are missing, changed or new.\n"
      "The table can then be read again. Nothing is deleted.\n\nExamples:\n  skepctl accept-files "
      "sales.orders --dry-run\n"
      "  skepctl accept-files sales.orders/day=2024-01-31\n",
      [](CLI::App& command, auto& options) {
        command.add_option("table", options.target, "DB.TABLE[/PARTITION]")->required();
      });
  app.Add<Erase>(
      "erase",
      "Deletes rows and removes them from the warehouse for good.\n"
      "All rows that were deleted earlier go too, and the table's history ends there.\n\nExample:\n"
      "  skepctl erase sales.orders --where 'customer_id = 42'\n",
      [](CLI::App& command, auto& options) {
        command.add_option("table", options.table, "DB.TABLE")->required();
        command
            .add_option(
                "--where", options.where, "in SQL; `false` erases only what was deleted earlier")
            ->type_name("CONDITION")
            ->required();
        command
            .add_option("--bucket-retention",
                        options.bucket_retention,
                        "how long the bucket keeps deleted objects, if it has versions or does not "
                        "tell; as in 30d or 0s")
            ->type_name("TIME");
      });
  DefineWarehouseCommands(app);
  DefineSpaceCommands(app);
  DefineReplicaCommands(app);
  DefineDaemonCommands(app);
  app.Add<Backup>("backup",
                  "Backs up the catalog and the state of transactions, without rows.\nThe running "
                  "daemon copies this, its store, into its backup.directory.\n\nExample:\n  "
                  "skepctl backup\n");
  app.Add<HandOver>(
      "handover",
      "Makes a standby the active daemon, and the active one a standby.\n\nExample:\n  "
      "skepctl handover --to b:7083\n",
      [](CLI::App& command, auto& options) {
        command.add_option("--to", options.successor, "a standby's name, as status shows it")
            ->type_name("NAME");
      });
  const CommandGroup token = app.AddGroup("token", "Creates access tokens.");
  token.Add<CreateToken>(
      "create",
      "Prints a new token and adds its hash to the server's token file.\n"
      "It needs no server.\n\n"
      "Example:\n  skepctl token create etl --role writer --expires 90d > etl.token\n",
      [](CLI::App& command, auto& options) {
        command.add_option("user", options.user, "the user it identifies")->required();
        command
            .add_option("--role",
                        options.role,
                        "reader, writer, worker or operator; none for only what auth.grants gives")
            ->type_name("ROLE")
            ->required()
            ->check(CLI::IsMember({"reader", "writer", "worker", "operator", "none"},
                                  CLI::ignore_case));
        AddSpan(
            command, "--expires", options.lifetime, "lifetime, such as 90d; default: unlimited");
        command.add_option("--file", options.file, "the server's auth.token_file")
            ->type_name("FILE")
            ->capture_default_str();
      });
  app.Add<ConvertConfig>(
      "convert-config",
      "Prints the settings of a hive-site.xml as a skepd.toml.\n\nExample:\n"
      "  skepctl convert-config /etc/hive/conf/hive-site.xml > /etc/skep/conf.d/hive.toml\n",
      [](CLI::App& command, auto& options) {
        command.add_option("file", options.file, "- is standard input")->required();
      });
  app.Add<PrintText>(
      "completion",
      "Prints the script that completes commands in a shell.\n\nExample:\n  source <(skepctl "
      "completion bash)\n",
      [](CLI::App& command, auto& options) {
        command.add_option("shell", options.text, "bash, zsh or fish")
            ->required()
            ->check(CLI::IsMember({"bash", "zsh", "fish"}));
      },
      [&root = app.app()](auto& options) { options.text = CompletionScript(root, options.text); });
  app.Add<PrintText>("man",
                     "Prints the manual page.\n\nExample:\n  skepctl man | man -l -\n",
                     CommandGroup::Nothing(),
                     [&root = app.app()](auto& options) { options.text = ManualPage(root); });
}

}  // namespace skep::cli
