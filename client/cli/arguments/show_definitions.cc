// The commands that only look at the server's state.

#include "client/cli/arguments/command_builder.h"
#include "storage/base/text.h"

namespace skep::cli {

void DefineShow(const CommandGroup& app) {
  const CommandGroup show =
      app.AddGroup("show",
                   "Lists transactions, locks, compactions, tables and more.\n\nExamples:\n"
                   "  skepctl show transactions\n"
                   "  skepctl show locks sales.orders --waiting\n"
                   "  skepctl show compactions sales.orders --state failed\n");
  show.Add<ShowTransactions>(
      "transactions",
      "Lists open or aborted transactions.\n\nExamples:\n"
      "  skepctl show transactions --older-than 1h\n"
      "  skepctl show transactions --state open,aborted -o hive\n",
      [](CLI::App& command, auto& options) {
        command.add_option("--state", options.states, "open, aborted")
            ->type_name("STATE")
            ->delimiter(',');
        command.add_option("--user", options.user, "only this user's")->type_name("USER");
        command.add_option("--table", options.table, "only those that write to DB.TABLE")
            ->type_name("TABLE");
        command.add_option("--type", options.type, "default, read_only, compaction, …")
            ->type_name("TYPE");
        AddSpan(
            command, "--older-than", options.older_than, "only those older than this, such as 1h");
      });
  show.Add<ShowLocks>(
      "locks",
      "Lists held and waiting locks.\n\nExamples:\n"
      "  skepctl show locks\n"
      "  skepctl show locks sales.orders --waiting\n",
      [](CLI::App& command, auto& options) {
        command.add_option("resource", options.resource, "DB, DB.TABLE or DB.TABLE/PARTITION");
        const auto extend = [&options](const std::string&) { options.extended = true; };
        command
            .add_option_function<std::string>(
                "extended", extend, "the word EXTENDED: all columns, as -o wide")
            ->check(CLI::IsMember({"extended"}, CLI::ignore_case));
        command.add_flag("--waiting", options.waiting, "only waiting locks");
        AddId(command, "--txn", options.txn, "only this transaction's")->type_name("ID");
      },
      [](auto& options) {
        if (options.extended || !AsciiEqualsIgnoreCase(options.resource, "extended")) return;
        options.resource.clear();
        options.extended = true;
      });
  show.Add<ShowCompactions>(
      "compactions",
      "Lists the compaction queue and its history.\n\nExamples:\n"
      "  skepctl show compactions --state working\n"
      "  skepctl show compactions sales.orders -o wide\n"
      "  skepctl show compactions 'sales.order*'\n",
      [](CLI::App& command, auto& options) {
        command.add_option("resource",
                           options.resource,
                           "DB, DB.TABLE or a pattern for them, and perhaps /PARTITION");
        command
            .add_option("--state",
                        options.states,
                        "initiated, working, ready-for-cleaning, succeeded, failed, …")
            ->type_name("STATE")
            ->delimiter(',');
        command.add_option("--type", options.type, "major, minor, rebalance")->type_name("TYPE");
        command.add_option("--pool", options.pool, "only this worker pool's")->type_name("POOL");
        AddId(command, "--id", options.id, "only this compaction")->type_name("ID");
      });
  show.Add<ShowTables>(
      "tables",
      "Lists the registered tables.\n\nExamples:\n  skepctl show tables\n  skepctl show tables "
      "sales -o name\n",
      [](CLI::App& command, auto& options) {
        command.add_option("database", options.database, "only this database's");
      });
  show.Add<ShowTable>(
      "table",
      "Shows a table's columns, location and properties.\n\nExample:\n  skepctl show "
      "table sales.orders\n",
      [](CLI::App& command, auto& options) {
        command.add_option("table", options.table, "DB.TABLE")->required();
      });
  show.Add<ShowDeltas>(
      "deltas",
      "Lists a table's directories and the role of each.\n"
      "A directory is live, obsolete, aborted, open or foreign.\n\nExamples:\n"
      "  skepctl show deltas sales.orders\n"
      "  skepctl show deltas sales.orders/order_date=2026-10-01\n",
      [](CLI::App& command, auto& options) {
        command.add_option("resource", options.resource, "DB.TABLE or DB.TABLE/PARTITION")
            ->required();
      });
  show.Add<ShowSnapshot>(
      "snapshot",
      "Shows the visible transactions, or a table's visible write ids.\n\nExamples:\n"
      "  skepctl show snapshot\n"
      "  skepctl show snapshot sales.orders -o hive   (the text that dump --write-ids takes)\n"
      "  skepctl show snapshot --txn 812\n",
      [](CLI::App& command, auto& options) {
        command.add_option("table", options.table, "DB.TABLE: its write ids");
        AddId(command, "--txn", options.txn, "as this open transaction sees it")->type_name("ID");
      });
}

void DefineExplain(const CommandGroup& app) {
  const CommandGroup explain =
      app.AddGroup("explain",
                   "Explains why a lock, transaction, compaction or cleaning waits.\n\nExamples:\n"
                   "  skepctl explain lock 42\n"
                   "  skepctl explain cleaner sales.orders\n"
                   "  skepctl explain compaction sales.orders\n");
  explain.Add<ExplainLock>(
      "lock",
      "Shows the chain of locks that a request is waiting for.\n\nExample:\n  skepctl explain lock "
      "42\n",
      [](CLI::App& command, auto& options) {
        AddId(command, "lock", options.lock, "its id")->required();
      });
  explain.Add<ExplainCleaner>(
      "cleaner",
      "Shows why compacted directories have not been removed yet.\n\nExamples:\n"
      "  skepctl explain cleaner\n"
      "  skepctl explain cleaner sales.orders\n",
      [](CLI::App& command, auto& options) {
        command.add_option("table", options.table, "DB.TABLE");
      });
  explain.Add<ExplainCompaction>(
      "compaction",
      "Shows whether a compaction is due, with the counts and thresholds.\n"
      "Without a table, it ranks the partitions by what they cost readers.\n\nExamples:\n"
      "  skepctl explain compaction\n"
      "  skepctl explain compaction sales.orders\n",
      [](CLI::App& command, auto& options) {
        command.add_option("resource", options.resource, kTargetHelp)->check(CheckNotEmpty);
        AddPartitionCondition(command, options.where);
      });
}

void DefineWatch(const CommandGroup& app) {
  const CommandGroup watch = app.AddGroup("watch",
                                          "Streams events from the server.\n\nExample:\n"
                                          "  skepctl watch events --table sales.orders\n");
  watch.Add<WatchEvents>(
      "events",
      "Prints each event as it is committed, until Ctrl-C.\n\nExamples:\n"
      "  skepctl watch events\n"
      "  skepctl watch events --table sales.orders --after 41 --json\n",
      [](CLI::App& command, auto& options) {
        command
            .add_option("--after", options.after, "resume after this revision; default: start now")
            ->type_name("REVISION");
        command.add_option("--table", options.tables, "only events of DB or DB.TABLE")
            ->type_name("TABLE");
      });
}

}  // namespace skep::cli
