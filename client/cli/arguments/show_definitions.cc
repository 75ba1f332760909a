// The commands that only look at the server's state.

#include <memory>

#include "client/cli/arguments/command_builder.h"
#include "client/cli/output/human.h"
#include "storage/base/text.h"

namespace skep::cli {

void DefineShow(CLI::App& app, const Choose& choose) {
  CLI::App& show =
      *app.add_subcommand("show",
                          "Lists transactions, locks, compactions, tables and more.\n\nExamples:\n"
                          "  skepctl show transactions\n"
                          "  skepctl show locks sales.orders --waiting\n"
                          "  skepctl show compactions sales.orders --state failed\n");
  show.require_subcommand(1);
  Add<ShowTransactions>(
      show,
      choose,
      "transactions",
      "Lists open or aborted transactions.\n\nExamples:\n"
      "  skepctl show transactions --older-than 1h\n"
      "  skepctl show transactions --state open,aborted -o hive\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("--state", draft.options.states, "open, aborted")
            ->type_name("STATE")
            ->delimiter(',');
        command.add_option("--user", draft.options.user, "only this user's")->type_name("USER");
        command.add_option("--table", draft.options.table, "only those that write to DB.TABLE")
            ->type_name("TABLE");
        command.add_option("--type", draft.options.type, "default, read_only, compaction, …")
            ->type_name("TYPE");
        command.add_option("--older-than", draft.span, "only those older than this, such as 1h")
            ->type_name("SPAN")
            ->check(CheckSpan);
      },
      [](auto& draft) {
        if (!draft.span.empty()) draft.options.older_than = ParseSpan(draft.span);
      });
  Add<ShowLocks>(
      show,
      choose,
      "locks",
      "Lists held and waiting locks.\n\nExamples:\n"
      "  skepctl show locks\n"
      "  skepctl show locks sales.orders --waiting\n",
      [](CLI::App& command, auto& draft) {
        command.add_option(
            "resource", draft.options.resource, "DB, DB.TABLE or DB.TABLE/PARTITION");
        command.add_option("extended", draft.span, "the word EXTENDED: all columns, as -o wide")
            ->check(CLI::IsMember({"extended"}, CLI::ignore_case));
        command.add_flag("--waiting", draft.options.waiting, "only waiting locks");
        command.add_option("--txn", draft.id, "only this transaction's")
            ->type_name("ID")
            ->check(CheckId);
      },
      [](auto& draft) {
        draft.options.txn = IdOf(draft.id);
        if (draft.span.empty() && AsciiEqualsIgnoreCase(draft.options.resource, "extended"))
          std::swap(draft.span, draft.options.resource);
        draft.options.extended = !draft.span.empty();
      });
  Add<ShowCompactions>(
      show,
      choose,
      "compactions",
      "Lists the compaction queue and its history.\n\nExamples:\n"
      "  skepctl show compactions --state working\n"
      "  skepctl show compactions sales.orders -o wide\n",
      [](CLI::App& command, auto& draft) {
        command.add_option(
            "resource", draft.options.resource, "DB, DB.TABLE or DB.TABLE/PARTITION");
        command
            .add_option("--state",
                        draft.options.states,
                        "initiated, working, ready-for-cleaning, succeeded, failed, …")
            ->type_name("STATE")
            ->delimiter(',');
        command.add_option("--type", draft.options.type, "major, minor, rebalance")
            ->type_name("TYPE");
        command.add_option("--pool", draft.options.pool, "only this worker pool's")
            ->type_name("POOL");
        command.add_option("--id", draft.id, "only this compaction")
            ->type_name("ID")
            ->check(CheckId);
      },
      [](auto& draft) { draft.options.id = IdOf(draft.id); });
  Add<ShowTables>(
      show,
      choose,
      "tables",
      "Lists the registered tables.\n\nExamples:\n  skepctl show tables\n  skepctl show tables "
      "sales -o name\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("database", draft.options.database, "only this database's");
      });
  Add<ShowTable>(show,
                 choose,
                 "table",
                 "Shows a table's columns, location and properties.\n\nExample:\n  skepctl show "
                 "table sales.orders\n",
                 [](CLI::App& command, auto& draft) {
                   command.add_option("table", draft.options.table, "DB.TABLE")->required();
                 });
  Add<ShowDeltas>(
      show,
      choose,
      "deltas",
      "Lists a table's directories and whether each is live, obsolete, aborted, open or "
      "foreign.\n\nExamples:\n"
      "  skepctl show deltas sales.orders\n"
      "  skepctl show deltas sales.orders/order_date=2026-10-01\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("resource", draft.options.resource, "DB.TABLE or DB.TABLE/PARTITION")
            ->required();
      });
  Add<ShowSnapshot>(
      show,
      choose,
      "snapshot",
      "Shows the visible transactions, or a table's visible write ids.\n\nExamples:\n"
      "  skepctl show snapshot\n"
      "  skepctl show snapshot sales.orders -o hive   (the text that dump --write-ids takes)\n"
      "  skepctl show snapshot --txn 812\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("table", draft.options.table, "DB.TABLE: its write ids");
        command.add_option("--txn", draft.id, "as this open transaction sees it")
            ->type_name("ID")
            ->check(CheckId);
      },
      [](auto& draft) { draft.options.txn = IdOf(draft.id); });
}

void DefineExplain(CLI::App& app, const Choose& choose) {
  CLI::App& explain = *app.add_subcommand(
      "explain",
      "Explains why a lock, transaction, compaction or cleaning is waiting.\n\nExamples:\n"
      "  skepctl explain lock 42\n"
      "  skepctl explain cleaner sales.orders\n"
      "  skepctl explain compaction sales.orders\n");
  explain.require_subcommand(1);
  Add<ExplainLock>(
      explain,
      choose,
      "lock",
      "Shows the chain of locks that a request is waiting for.\n\nExample:\n  skepctl explain lock "
      "42\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("lock", draft.id, "its id")->required()->check(CheckId);
      },
      [](auto& draft) { draft.options.lock = IdOf(draft.id); });
  Add<ExplainCleaner>(explain,
                      choose,
                      "cleaner",
                      "Shows why compacted directories have not been removed yet.\n\nExamples:\n"
                      "  skepctl explain cleaner\n"
                      "  skepctl explain cleaner sales.orders\n",
                      [](CLI::App& command, auto& draft) {
                        command.add_option("table", draft.options.table, "DB.TABLE");
                      });
  Add<ExplainCompaction>(
      explain,
      choose,
      "compaction",
      "Shows whether a compaction is due, with the counts and thresholds.\n\nExample:\n"
      "  skepctl explain compaction sales.orders\n",
      [](CLI::App& command, auto& draft) {
        command.add_option("resource", draft.options.resource, "DB.TABLE or DB.TABLE/PARTITION")
            ->required();
      });
}

void DefineWatch(CLI::App& app, const Choose& choose) {
  CLI::App& watch = *app.add_subcommand("watch",
                                        "Streams events from the server.\n\nExample:\n"
                                        "  skepctl watch events --table sales.orders\n");
  watch.require_subcommand(1);
  Add<WatchEvents>(
      watch,
      choose,
      "events",
      "Prints each event as it is committed, until Ctrl-C.\n\nExamples:\n"
      "  skepctl watch events\n"
      "  skepctl watch events --table sales.orders --after 41 --json\n",
      [](CLI::App& command, auto& draft) {
        command
            .add_option(
                "--after", draft.options.after, "resume after this revision; default: start now")
            ->type_name("REVISION");
        command.add_option("--table", draft.options.tables, "only events of DB or DB.TABLE")
            ->type_name("TABLE");
      });
}

}  // namespace skep::cli
