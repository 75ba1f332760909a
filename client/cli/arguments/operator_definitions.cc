#include <CLI/CLI.hpp>

#include "client/cli/arguments/command_builder.h"
#include "client/cli/arguments/reference.h"
#include "client/cli/output/human.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

void DefineWarehouseCommands(CLI::App& app, const Choose& choose) {
  Add<AcceptWarehouse>(
      app,
      choose,
      "accept-warehouse",
      "Accepts a new disk, an older copy or another store's warehouse as a root. Deletes "
      "nothing.\n\nExample:\n"
      "  skepctl accept-warehouse /warehouse --dry-run\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("root", draft.options.root, "one of warehouse.roots")->required();
      });
  CLI::App& move = *app.add_subcommand(
      "move", "Copies tables elsewhere, verifies them and switches to the copy.");
  move.require_subcommand(1);
  const auto add = [&](Move::Scope scope, const char* name, const char* help, const char* source) {
    Add<Move>(move, choose, name, help, [&](CLI::App& command, auto& draft) {
      draft.options.scope = scope;
      command.add_option(name, draft.options.source, source)->required();
      command.add_option("destination", draft.options.to, "a path, or a URI on S3 or HDFS")
          ->required();
    });
  };
  add(Move::Scope::kTable,
      "table",
      "Moves a table to another directory. Run it again to resume.\n\nExample:\n"
      "  skepctl move table sales.orders s3://lake/warehouse/sales.db/orders\n",
      "DB.TABLE");
  add(Move::Scope::kDatabase,
      "database",
      "Moves the tables of a database into another directory. Run it again to resume.\n\n"
      "Example:\n  skepctl move database sales /disk2/warehouse/sales.db\n",
      "its name");
  add(Move::Scope::kWarehouse,
      "warehouse",
      "Moves all tables below one directory to another. Run it again to resume.\n\nExample:\n"
      "  skepctl move warehouse hdfs://nn:8020/warehouse s3://lake/warehouse --dry-run\n",
      "a present or former warehouse root");
}

void DefineSpaceCommands(CLI::App& app, const Choose& choose) {
  const auto add_scope = [](CLI::App& command, auto& draft) {
    command
        .add_option("scope", draft.options.scope, "DB or DB.TABLE; default: the whole warehouse")
        ->check(CheckNotEmpty);
  };
  Add<ShowSizes>(*app.get_subcommand("show"),
                 choose,
                 "sizes",
                 "Lists the space that transactional tables and their trash take.\n\nExample:\n  "
                 "skepctl show sizes sales\n",
                 add_scope);
  Add<TrashEmpty>(*app.get_subcommand("trash"),
                  choose,
                  "empty",
                  "Deletes the trash now, after saying which versions and dropped tables go with "
                  "it.\n\nExample:\n  skepctl trash empty sales.orders --dry-run\n",
                  add_scope);
  Add<TrashLimit>(
      *app.get_subcommand("trash"),
      choose,
      "limit",
      "Has the server delete the oldest trash whenever all of it exceeds a size.\n\nExample:\n  "
      "skepctl trash limit 200GiB\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("size", draft.options.size, "such as 200GiB, or none")->required();
      });
}

void AddTablesAndTarget(CLI::App& command, Replicate& options, const char* target) {
  command.add_option("tables", options.tables, "DB.TABLE or DB.*")->required();
  command.add_option("--to", options.target, target)->type_name("ENDPOINT")->required();
  for (const auto& [flag, file] : {std::pair("tls-ca", &Credentials::tls_ca),
                                   std::pair("tls-cert", &Credentials::tls_cert),
                                   std::pair("tls-key", &Credentials::tls_key),
                                   std::pair("token-file", &Credentials::token_file)}) {
    command
        .add_option(std::string("--to-") + flag,
                    options.credentials.*file,
                    std::string("for that server, in place of --") + flag)
        ->type_name("FILE");
  }
}

void DefineReplicaCommands(CLI::App& app, const Choose& choose) {
  Add<Replicate>(
      app,
      choose,
      "replicate",
      "Keeps read-only copies of tables on another server, with their write ids and row ids. It "
      "copies only what is new, and needs access to both warehouses.\n\nExample:\n"
      "  skepctl replicate 'sales.*' --to standby:7083 --every 1m\n",
      [](CLI::App& command, auto& draft) {
        AddTablesAndTarget(command, draft.options, "the server that keeps the replicas");
        command.add_option("--every", draft.options.every, "repeat until Ctrl-C, such as 1m")
            ->type_name("TIME");
      });
  Add<Failback>(
      app,
      choose,
      "failback",
      "Hands promoted tables back to their first site, and makes them its replicas again. That "
      "site's present tables are kept under other names. Run it again to resume.\n\nExample:\n  "
      "skepctl failback 'sales.*' --endpoint standby:7083 --to main:7083\n",
      [](CLI::App& command, auto& draft) {
        AddTablesAndTarget(command, draft.options, "the first site");
      });
  Add<Promote>(app,
               choose,
               "promote",
               "Makes ordinary tables of replicas, as they are now. It does not need their source."
               "\n\nExample:\n  skepctl promote 'sales.*' --endpoint standby:7083\n",
               [](CLI::App& command, auto& draft) {
                 command.add_option("tables", draft.options.tables, "DB.TABLE or DB.*")->required();
                 command.add_flag(
                     "--abandon-failback",
                     draft.options.abandon_failback,
                     "although an unfinished failback has yet to bring the last writes");
               });
}

}  // namespace

void DefineOperations(CLI::App& app, const Choose& choose) {
  Add<ExplainTransaction>(
      *app.get_subcommand("explain"),
      choose,
      "transaction",
      "What a transaction holds, what it waits for, and whom it holds up.\n\nExample:\n  skepctl "
      "explain transaction 812\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("transaction", draft.id, "its id")->required()->check(CheckId);
      },
      [](auto& draft) { draft.options.txn = ParseInt64(draft.id).value_or(0); });
  Add<DescribeObject>(app,
                      choose,
                      "describe",
                      "Everything about one table, transaction, lock or compaction.\n\nExamples:\n"
                      "  skepctl describe sales.orders\n  skepctl describe transaction 812\n",
                      [](CLI::App& command, auto& draft) {
                        command
                            .add_option("kind",
                                        draft.options.kind,
                                        "table, transaction, lock or compaction; or DB.TABLE")
                            ->required();
                        command.add_option("name", draft.options.name, "DB.TABLE, or an id");
                      });
  Add<Doctor>(app,
              choose,
              "doctor",
              "Looks for trouble on the server and says what to do about it.\n\nExample:\n  "
              "skepctl doctor\n",
              [](CLI::App& command, auto& draft) {
                command.add_flag("--all",
                                 draft.options.all,
                                 "look at the files of all tables now, however many there are");
              });
  Add<AcceptFiles>(
      app,
      choose,
      "accept-files",
      "Accepts that files of a table are missing, changed or new, so that it can be read again. "
      "Deletes nothing.\n\nExamples:\n  skepctl accept-files sales.orders --dry-run\n"
      "  skepctl accept-files sales.orders/day=2024-01-31\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("table", draft.options.target, "DB.TABLE[/PARTITION]")->required();
      });
  Add<Erase>(app,
             choose,
             "erase",
             "Deletes rows and removes them from the warehouse for good, with all rows that were "
             "deleted earlier. The table's history ends there.\n\nExample:\n"
             "  skepctl erase sales.orders --where 'customer_id = 42'\n",
             [](CLI::App& command, auto& draft) {
               command.add_option("table", draft.options.table, "DB.TABLE")->required();
               command
                   .add_option("--where",
                               draft.options.where,
                               "in SQL; `false` erases only what was deleted earlier")
                   ->type_name("CONDITION")
                   ->required();
             });
  DefineWarehouseCommands(app, choose);
  DefineSpaceCommands(app, choose);
  DefineReplicaCommands(app, choose);
  Add<Backup>(app,
              choose,
              "backup",
              "Backs up the running server's store into its backup.directory.\n\nExample:\n  "
              "skepctl backup\n",
              [](CLI::App&, auto&) {});
  Add<HandOver>(
      app,
      choose,
      "handover",
      "Makes a standby the active daemon, and the active one a standby.\n\nExample:\n  "
      "skepctl handover --to b:7083\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("--to", draft.options.successor, "a standby's name, as status shows it")
            ->type_name("NAME");
      });
  CLI::App& token = *app.add_subcommand("token", "Creates access tokens.");
  token.require_subcommand(1);
  Add<CreateToken>(
      token,
      choose,
      "create",
      "Prints a new token and adds its hash to the server's token file. Needs no server.\n\n"
      "Example:\n  skepctl token create etl --role writer --expires 90d > etl.token\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("user", draft.options.user, "the user it identifies")->required();
        command
            .add_option("--role",
                        draft.options.role,
                        "reader, writer, worker or operator; none for only what auth.grants gives")
            ->type_name("ROLE")
            ->required()
            ->check(CLI::IsMember({"reader", "writer", "worker", "operator", "none"},
                                  CLI::ignore_case));
        command.add_option("--expires", draft.span, "lifetime, such as 90d; default: unlimited")
            ->type_name("SPAN")
            ->check(CheckSpan);
        command.add_option("--file", draft.options.file, "the server's auth.token_file")
            ->type_name("FILE")
            ->capture_default_str();
      },
      [](auto& draft) { draft.options.lifetime = ParseSpan(draft.span); });
  Add<ConvertConfig>(
      app,
      choose,
      "convert-config",
      "Prints the settings of a hive-site.xml as a skepd.toml.\n\nExample:\n"
      "  skepctl convert-config /etc/hive/conf/hive-site.xml > /etc/skep/conf.d/hive.toml\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("file", draft.options.file, "- is standard input")->required();
      });
  Add<PrintText>(
      app,
      choose,
      "completion",
      "Prints the script that completes commands in a shell.\n\nExample:\n  source <(skepctl "
      "completion bash)\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("shell", draft.id, "bash, zsh or fish")
            ->required()
            ->check(CLI::IsMember({"bash", "zsh", "fish"}));
      },
      [&app](auto& draft) { draft.options.text = CompletionScript(app, draft.id); });
  Add<PrintText>(
      app,
      choose,
      "man",
      "Prints the manual page.\n\nExample:\n  skepctl man | man -l -\n",
      [](CLI::App&, auto&) {},
      [&app](auto& draft) { draft.options.text = ManualPage(app); });
}

}  // namespace skep::cli
