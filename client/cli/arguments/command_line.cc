#include "client/cli/arguments/command_line.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <sstream>
#include <tuple>
#include <type_traits>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "client/cli/arguments/command_definitions.h"
#include "client/cli/arguments/nearest.h"
#include "client/cli/arguments/reference.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/human.h"
#include "proto/wire/release.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

constexpr char kPurpose[] = R"(skepctl: operates a Skep server and its tables.
With -e ./DIRECTORY, it works on a local warehouse, for which you need not start a server.

Examples:
  skepctl -e ./lake ingest sales.orders orders.csv --create
  skepctl -e ./lake sql "SELECT status, count(*) FROM sales.orders GROUP BY status"
  skepctl -e ./lake read sales.orders -o parquet > orders.parquet
  skepctl status
  skepctl show transactions --older-than 1h
  skepctl compact sales.orders --type major --wait
  skepctl compact --help
)";

constexpr char kFooter[] =
    "Exit codes: 0 done, 1 failed, 2 usage, 3 not found, 4 conflict or aborted, 5 not allowed,\n"
    "6 unavailable (a retry may help), 7 --wait ended by --timeout, 8 check found problems,\n"
    "130 interrupted.\n";

// Under the help of each command.
constexpr char kGlobalHint[] =
    "Every command also takes --json and -o, --columns, --sort, --limit, --timeout, --endpoint "
    "and\n"
    "the other options of skepctl --help.\n";

constexpr std::pair<const char*, Output> kOutputs[] = {{"table", Output::kTable},
                                                       {"wide", Output::kWide},
                                                       {"json", Output::kJson},
                                                       {"jsonl", Output::kJsonl},
                                                       {"csv", Output::kCsv},
                                                       {"tsv", Output::kTsv},
                                                       {"hive", Output::kHive},
                                                       {"name", Output::kName},
                                                       {"parquet", Output::kParquet}};

// Commands are listed by their first line; the examples below it belong to their own help.
class FirstLines : public CLI::Formatter {
 public:
  // The commands come before the options.
  std::string make_help(const CLI::App* app,
                        std::string name,
                        CLI::AppFormatMode mode) const override {
    if (app->get_parent() != nullptr) return Formatter::make_help(app, std::move(name), mode);
    return make_description(app) + make_usage(app, std::move(name)) + make_subcommands(app, mode) +
           make_groups(app, mode) + "\n" + make_footer(app);
  }

  std::string make_subcommand(const CLI::App* command) const override {
    std::stringstream out;
    const std::string text = command->get_description();
    CLI::detail::format_help(
        out, command->get_name(), text.substr(0, text.find('\n')), get_column_width());
    return out.str();
  }

  // "--state STATE ...", "--type TYPE (required)": what to give, without CLI11's own notes.
  std::string make_option_opts(const CLI::Option* option) const override {
    std::string text;
    if (option->get_items_expected_max() > 0 && !option->get_positional())
      text += " " + ValueName(*option);
    if (option->get_items_expected_max() > 1) text += " ...";
    if (!option->get_default_str().empty()) text += " (default " + option->get_default_str() + ")";
    if (option->get_required() && !option->get_positional()) text += " (required)";
    return text;
  }
};

// Text of the global flags before it is understood.
struct RawGlobal {
  std::string output;
  bool json = false;
  std::string columns;
  std::string limit;
  std::string timeout;
  std::string watch;
  bool utc = false;
};

std::string CheckOutputForm(const std::string& text) {
  std::vector<std::string> names;
  for (const auto& [name, output] : kOutputs) {
    if (text == name) return "";
    names.push_back(name);
  }
  return "choose from " + JoinText(names, ", ");
}

// The headings of the main help. They appear in the order in which their commands are defined.
void GroupCommands(CLI::App& app) {
  constexpr std::pair<const char*, std::string_view> kGroups[] = {
      {"Looking at the server", "status show explain describe watch doctor"},
      {"Reading and writing rows", "sql read read-splits ingest load truncate erase"},
      {"Files and repair", "dump orc check compact-dir repair accept-files accept-warehouse trash"},
      {"Compactions, transactions and locks", "compact cancel abort release"},
      {"Databases, tables and partitions", "create alter rename set add drop"},
      {"Bringing in and moving tables",
       "assess register import export upgrade-check iceberg move replicate promote failback"},
      {"Administration", "backup reload handover token convert-config completion man"}};
  for (const auto& [heading, names] : kGroups) {
    for (const std::string_view name : SplitText(names, ' '))
      app.get_subcommand(std::string(name))->group(heading);
  }
}

void DefineGlobals(CLI::App& app, RawGlobal& raw, GlobalOptions& global) {
  app.add_option("-e,--endpoint",
                 global.endpoint,
                 "unix:/path/to/skepd.sock or HOST:PORT, or several with commas, or the directory "
                 "of a local warehouse, such as ./lake (or SKEP_ENDPOINT; "
                 "default the local socket)")
      ->type_name("ENDPOINT");
  for (const auto& [flag, path, help] :
       {std::tuple("--tls-ca",
                   &Credentials::tls_ca,
                   "use TLS, and verify the server with this CA (or SKEP_TLS_CA)"),
        std::tuple("--tls-cert", &Credentials::tls_cert, "client certificate (or SKEP_TLS_CERT)"),
        std::tuple("--tls-key", &Credentials::tls_key, "its private key (or SKEP_TLS_KEY)"),
        std::tuple("--token-file",
                   &Credentials::token_file,
                   "file that holds a token (or SKEP_TOKEN_FILE)")})
    app.add_option(flag, global.credentials.*path, help)->type_name("FILE");
  app.add_option(
         "-o,--output", raw.output, "table, wide, json, jsonl, csv, tsv, hive, name or parquet")
      ->type_name("FORM")
      ->check(CheckOutputForm);
  app.add_flag("--json", raw.json, "same as -o json: the server's reply, all pages joined");
  app.add_option("--timeout",
                 raw.timeout,
                 "time limit per call, such as 500ms, 30s, 5m (default 10s; --wait: none)")
      ->type_name("SPAN")
      ->check(CheckSpan);
  app.add_flag("--watch{2s}",
               raw.watch,
               "repeat status, show, explain, describe or doctor; --watch=10s sets the interval")
      ->check(CheckSpan);
  app.add_option("--limit", raw.limit, "print at most this many rows")
      ->type_name("N")
      ->check(CheckId);
  app.add_option("--columns", raw.columns, "columns to show, such as a,b")->type_name("TITLES");
  app.add_option("--sort", global.sort, "sort by a column; -TITLE for descending order")
      ->type_name("TITLE");
  app.add_option_function<std::string>(
         "--null",
         [&global](const std::string& text) { global.null_text = text; },
         "the text of NULL in rows as csv")
      ->type_name("TEXT");
  app.add_flag(
         "--empty-as-null", global.empty_as_null, "print and ingest '' as NULL in csv and tsv")
      ->excludes("--null");
  app.add_flag(
      "--escape-formulas", global.escape_formulas, "keep values like =A1 as text in a spreadsheet");
  app.add_flag(
         "--keep-formulas", global.keep_formulas, "print formulas like =SUM(A1) in csv unchanged")
      ->excludes("--escape-formulas");
  app.add_flag("--no-headers", global.no_headers, "omit the header line");
  auto* utc = app.add_flag("--utc", raw.utc, "times in UTC (default)");
  app.add_flag("--local", global.local_time, "times in this machine's zone")->excludes(utc);
  app.add_flag("-y,--yes", global.yes, "answer yes to questions");
  app.add_flag("--no-input", global.no_input, "fail instead of asking for confirmation");
  app.add_flag("--dry-run", global.dry_run, "show what would be done, and change nothing");
  app.add_flag("-q,--quiet", global.quiet, "print only results");
  app.add_flag("-v,--verbose", global.verbose, "print the details of errors");
  app.set_version_flag("--version", "skepctl " + std::string(kVersion), "print the version");
}

void Understand(const RawGlobal& raw, GlobalOptions& global) {
  for (const auto& [name, output] : kOutputs) {
    if (raw.output == name) global.output = output;
  }
  if (raw.json) global.output = Output::kJson;
  if (!raw.timeout.empty()) global.timeout = ParseSpan(raw.timeout);
  if (!raw.watch.empty()) global.watch = ParseSpan(raw.watch);
  if (!raw.limit.empty()) global.limit = ParseInt64(raw.limit).value_or(0);
  if (raw.columns.empty()) return;
  for (std::string_view column : SplitText(raw.columns, ',')) {
    global.columns.emplace_back(TrimBlanks(column));
  }
}

std::string FullName(const CLI::App* app) {
  if (app->get_parent() == nullptr) return "skepctl";
  return FullName(app->get_parent()) + " " + app->get_name();
}

std::string HelpOf(const CLI::App* app) {
  if (app->get_parent() == nullptr) return app->help();
  return app->help(FullName(app->get_parent())) + kGlobalHint;
}

// Takes the option's value as well, where it stands in the next argument.
bool TakesNextArgument(const CLI::App* app, const std::string& argument) {
  if (argument.find('=') != std::string::npos) return false;
  for (; app != nullptr; app = app->get_parent()) {
    const CLI::Option* option = app->get_option_no_throw(argument);
    if (option != nullptr) return option->get_items_expected_min() > 0;
  }
  return false;
}

const CLI::App* FindCommand(const CLI::App* app, const std::string& name) {
  for (const CLI::App* command : app->get_subcommands([](const CLI::App*) { return true; })) {
    if (AsciiEqualsIgnoreCase(command->get_name(), name)) return command;
  }
  return nullptr;
}

const CLI::App* InnermostCommand(const CLI::App& root, const std::vector<std::string>& arguments) {
  const CLI::App* innermost = &root;
  for (const std::string& argument : arguments) {
    if (const CLI::App* command = FindCommand(innermost, argument)) innermost = command;
  }
  return innermost;
}

// Rewords CLI11's "x not in {a,b}", and says what a missing argument is.
std::string ParseErrorText(const CLI::ParseError& error, const CLI::App& command) {
  const std::string_view text = error.what();
  if (text.ends_with(" is required")) {
    const CLI::Option* missing =
        command.get_option_no_throw(std::string(text.substr(0, text.find(' '))));
    if (missing != nullptr && !missing->get_description().empty())
      return fmt::format("{} ({})", text, missing->get_description());
  }
  constexpr std::string_view kNotIn = " not in {";
  const size_t at = text.rfind(kNotIn);
  if (at == text.npos || !text.ends_with('}')) return std::string(text);
  const size_t choices = at + kNotIn.size();
  return fmt::format(
      "{} is not valid; use one of {}",
      text.substr(0, at),
      fmt::join(SplitText(text.substr(choices, text.size() - choices - 1), ','), ", "));
}

std::vector<std::string> NamesOfCommands(const CLI::App* app) {
  std::vector<std::string> names;
  for (const CLI::App* command : app->get_subcommands([](const CLI::App*) { return true; })) {
    names.push_back(command->get_name());
  }
  return names;
}

std::string AdviceForUnknownCommand(const CLI::App* app, const std::string& word) {
  const std::vector<std::string> names = NamesOfCommands(app);
  if (names.size() == 1) return "Use '" + FullName(app) + " " + names[0] + " ...'.";
  const bool is_first_word = app->get_parent() == nullptr;
  constexpr std::pair<std::string_view, const char*> kGuesses[] = {
      {"help", "--help"},
      {"version", "--version"},
      {"ls list tables", "show tables"},
      {"query shell select insert update delete merge", "sql"}};
  for (const auto& [guesses, command] : kGuesses) {
    if (is_first_word && std::ranges::count(SplitText(guesses, ' '), AsciiLower(word)) > 0)
      return fmt::format("Use 'skepctl {}'.", command);
  }
  if (const std::string nearest = Nearest(word, names); !nearest.empty())
    return "Did you mean '" + nearest + "'?";
  return is_first_word ? "'skepctl --help' lists the commands."
                       : "First give one of " + JoinText(names, ", ") + ".";
}

// Walks the words of the command itself. Says what is wrong with them, before CLI11 does in its own
// words.
std::optional<CommandLineAnswer> CheckWords(const CLI::App& root,
                                            std::vector<std::string>& arguments) {
  const CLI::App* app = &root;
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    if (argument == "-h" || argument == "--help" || argument == "--version") return std::nullopt;
    if (!argument.empty() && argument[0] == '-') {
      if (TakesNextArgument(app, argument)) ++i;
      continue;
    }
    if (NamesOfCommands(app).empty()) return std::nullopt;
    const CLI::App* command = FindCommand(app, argument);
    if (command == nullptr) {
      return CommandLineAnswer{kUsage,
                               fmt::format("{}: there is no command '{}'. {}\n",
                                           FullName(app),
                                           Printable(argument),
                                           AdviceForUnknownCommand(app, argument))};
    }
    arguments[i] = command->get_name();  // CLI11's ignore_case would double the time of parsing
    app = command;
  }
  if (NamesOfCommands(app).empty()) return std::nullopt;
  return CommandLineAnswer{kUsage, HelpOf(app)};
}

// A flag that no command on the way knows: the one that is near.
std::string NearestFlag(const CLI::App& root, const std::vector<std::string>& arguments) {
  const CLI::App* app = &root;
  std::vector<std::string> flags;
  auto add_flags = [&flags](const CLI::App* from) {
    for (const CLI::Option* option : from->get_options()) {
      for (const std::string& name : option->get_lnames()) flags.push_back("--" + name);
    }
  };
  add_flags(app);
  for (const std::string& argument : arguments) {
    if (const CLI::App* command = FindCommand(app, argument)) {
      app = command;
      add_flags(app);
    } else if (argument.rfind("--", 0) == 0) {
      const std::string flag = argument.substr(0, argument.find('='));
      if (std::find(flags.begin(), flags.end(), flag) != flags.end()) continue;
      const std::string nearest = Nearest(flag, flags);
      return nearest.empty() ? "" : " Did you mean " + nearest + "?";
    }
  }
  return "";
}

template <class... Options>
bool IsOneOf(const Command& command) {
  return (std::holds_alternative<Options>(command) || ...);
}

// Rows in another order than was asked for are worse than an error.
std::string SortMisfit(const Invocation& invocation) {
  if (invocation.global.sort.empty()) return {};
  const bool lists =
      IsOneOf<ShowTransactions, ShowLocks, ShowCompactions, ShowTables, ShowDeltas, TrashList>(
          invocation.command);
  if (!lists) {
    return "--sort applies to show transactions, locks, compactions, tables and deltas; " +
           invocation.words + " cannot be sorted.";
  }
  const Output output = invocation.global.OutputOr(Output::kTable);
  if (output == Output::kJson || output == Output::kJsonl || output == Output::kHive) {
    return "--sort applies to -o table, wide, csv, tsv and name; other formats keep the server's "
           "order.";
  }
  return {};
}

// "--watch 5s" becomes "--watch=5s". CLI11 gives a flag its value only after "=".
std::vector<std::string> JoinWatchInterval(std::vector<std::string> arguments) {
  const auto watch = std::ranges::find(arguments, "--watch");
  if (arguments.end() - watch < 2 || !ParseSpan(watch[1]) || ParseInt64(watch[1])) return arguments;
  *watch += "=" + watch[1];
  arguments.erase(watch + 1);
  return arguments;
}

}  // namespace

std::variant<Invocation, CommandLineAnswer> ParseCommandLine(
    const std::vector<std::string>& given) {
  std::vector<std::string> arguments = JoinWatchInterval(given);
  Invocation invocation;
  RawGlobal raw;
  CLI::App app(kPurpose);
  app.name("skepctl");
  app.formatter(std::make_shared<FirstLines>());
  app.fallthrough();
  app.require_subcommand(1);
  DefineGlobals(app, raw, invocation.global);
  const Choose choose = [&invocation](Command command, std::string words) {
    invocation.command = std::move(command);
    invocation.words = std::move(words);
  };
  DefineCommands(app, arguments, choose);
  GroupCommands(app);
  app.footer(kFooter);
  if (std::optional<CommandLineAnswer> answer = CheckWords(app, arguments)) return *answer;
  try {
    app.parse(std::vector<std::string>(arguments.rbegin(), arguments.rend()));
  } catch (const CLI::CallForHelp&) {
    return CommandLineAnswer{kDone, HelpOf(InnermostCommand(app, arguments))};
  } catch (const CLI::CallForVersion& version) {
    return CommandLineAnswer{kDone, std::string(version.what()) + "\n"};
  } catch (const CLI::ParseError& error) {
    return CommandLineAnswer{
        kUsage,
        fmt::format("skepctl: {}.{} Help: {} --help\n",
                    Printable(ParseErrorText(error, *InnermostCommand(app, arguments))),
                    NearestFlag(app, arguments),
                    FullName(InnermostCommand(app, arguments)))};
  }
  Understand(raw, invocation.global);
  if (const std::string misfit = SortMisfit(invocation); !misfit.empty())
    return CommandLineAnswer{kUsage, "skepctl: " + misfit + "\n"};
  const Command& command = invocation.command;
  if (invocation.global.output == Output::kParquet &&
      (!IsOneOf<Sql, Read>(command) || invocation.global.watch))
    return CommandLineAnswer{kUsage, "skepctl: -o parquet is for sql and read, without --watch.\n"};
  const auto* locks = std::get_if<ShowLocks>(&command);
  if (locks != nullptr && locks->extended &&
      invocation.global.OutputOr(Output::kTable) == Output::kTable)
    invocation.global.output = Output::kWide;
  constexpr std::string_view kWatchable[] = {"status", "show", "explain", "describe", "doctor"};
  if (invocation.global.watch &&
      std::ranges::count(kWatchable, invocation.words.substr(0, invocation.words.find(' '))) == 0) {
    return CommandLineAnswer{
        kUsage, "skepctl: --watch is for status, show, explain, describe and doctor.\n"};
  }
  if (invocation.global.dry_run && IsOneOf<CreateTable,
                                           Backup,
                                           Reload,
                                           HandOver,
                                           CreateToken,
                                           Sql,
                                           SetProperties,
                                           Load,
                                           RenameTable,
                                           AddPartitions,
                                           CreateDatabase,
                                           DropDatabase,
                                           Export>(command)) {
    return CommandLineAnswer{
        kUsage, "skepctl: " + invocation.words + " has no --dry-run; nothing was changed.\n"};
  }
  return invocation;
}

}  // namespace skep::cli
