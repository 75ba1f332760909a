// `sql`: feeds statements from arguments, files or a prompt to a connection.

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <system_error>
#include <utility>

#include <fmt/format.h>

#include "client/cli/arguments/usage.h"
#include "client/cli/commands.h"
#include "client/cli/output/exit_codes.h"
#include "client/cli/output/row_printer.h"
#include "client/cli/sql/line_editor.h"
#include "client/cli/sql/statement_watcher.h"
#include "client/ddl/lexer.h"
#include "client/sql/connection.h"
#include "client/sql/syntax/limits.h"
#include "client/sql/syntax/text_scanner.h"
#include "storage/base/read_line.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/lock.h"

namespace skep::cli {
namespace {

constexpr std::chrono::hours kDefaultLockWait{24};

std::string HistoryFile() {
  // NOLINTBEGIN(concurrency-mt-unsafe): nothing changes the environment
  if (const char* file = std::getenv("SKEP_HISTORY")) return file;
  const char* home = std::getenv("HOME");
  // NOLINTEND(concurrency-mt-unsafe)
  return home != nullptr ? std::string(home) + "/.skep_history" : "";
}

// These lists are printed as by the commands of the same names.
absl::Status ShowActivity(Run& run, const sql::Activity& activity) {
  using Kind = sql::Activity::Kind;
  Invocation invocation{run.global(), {}, run.words()};
  if (activity.extended && run.global().OutputOr(Output::kTable) == Output::kTable)
    invocation.global.output = Output::kWide;
  Run show(run.io(), invocation);
  const std::string resource =
      LockResource{activity.table.database, activity.table.table, activity.partition}.ToString();
  if (activity.kind == Kind::kLocks) return RunCommand(show, ShowLocks{resource}).status();
  if (activity.kind == Kind::kCompactions)
    return RunCommand(show, ShowCompactions{resource}).status();
  return RunCommand(show, ShowTransactions{{"open", "aborted"}}).status();
}

bool IsQuit(std::string_view line) {
  line.remove_prefix(sql::StatementStart(line));
  const std::string word = AsciiLower(TrimBlanks(line.substr(0, line.find(';'))));
  return word == "quit" || word == "exit" || word == "!quit" || word == "!exit" || word == "!q" ||
         word == "\\q";
}

// The length of the word SOURCE or !run if the statement begins with one, and otherwise 0.
size_t SourceWordLength(std::string_view statement) {
  statement.remove_prefix(sql::StatementStart(statement));
  const std::string word = AsciiLower(statement.substr(0, statement.find_first_of(" \t\n")));
  return word == "source" || word == "!run" ? word.size() : 0;
}

class SqlShell {
 public:
  SqlShell(Run& run, const Sql& options) : run_(run), options_(options) {}

  absl::Status Connect() {
    SKEP_ASSIGN_OR_RETURN(client::Session * session, run_.session());
    const Warnings warn([this](const std::string& message) {
      watcher_->HideProgress();
      run_.Warn(message);
    });
    const Context& io = run_.io();
    SKEP_ASSIGN_OR_RETURN(connection_,
                          sql::Connection::Open({*session,
                                                 io.fs,
                                                 io.clock,
                                                 io.working_directory,
                                                 {run_.global().timeout.value_or(kDefaultLockWait)},
                                                 warn,
                                                 /*prints_results=*/!is_parquet()}));
    for (const std::string& variable : options_.variables) {
      const size_t equals = variable.find('=');
      connection_->settings().variables["hivevar:" + variable.substr(0, equals)] =
          variable.substr(equals + 1);
    }
    for (const std::string& setting : options_.settings) {
      const size_t equals = setting.find('=');
      SKEP_RETURN_IF_ERROR(
          Annotate(connection_->Configure(setting.substr(0, equals), setting.substr(equals + 1)),
                   "--hiveconf " + Printable(setting.substr(0, equals))));
    }
    return options_.database.empty() ? absl::OkStatus() : connection_->Use(options_.database);
  }

  // Each statement runs as soon as its last line has arrived.
  void RunScript(std::istream& input, const std::string& name) {
    sql::ScriptSplitter splitter;
    for (std::string line; !stopped_ && ReadLine(input, sql::kMaxStatementBytes, &line);) {
      stopped_ = !AddLine(splitter, line, name);
      while (!stopped_) {
        const std::optional<sql::StatementText> statement = splitter.Next();
        if (!statement) break;
        RunInScript(*statement, name);
      }
    }
    if (input.bad()) {
      Fail(name,
           MakeError(ErrorReason::kInvalidRequest,
                     "it cannot be read: " + std::generic_category().message(errno)));
      stopped_ = true;
    }
    if (const auto last = stopped_ ? std::nullopt : splitter.Rest()) RunInScript(*last, name);
  }

  void RunPrompt() {
    at_prompt_ = true;
    run_.Say("End statements with a semicolon. Tab completes; Ctrl-C cancels; Ctrl-D quits.");
    LineEditor editor(HistoryFile(), [this] { return connection_->CompletionWords(); });
    sql::ScriptSplitter splitter;
    std::string entry;
    for (std::string line; !quit_;) {
      run_.io().catch_interrupts(true);
      const LineEditor::Result result = editor.Read(Prompt(splitter.incomplete()), &line);
      if (result != LineEditor::Result::kLine) run_.io().err << std::endl;
      if (result == LineEditor::Result::kEnd ||
          (result == LineEditor::Result::kLine && entry.empty() && IsQuit(line)))
        break;
      const bool go_on = result == LineEditor::Result::kLine && RunTypedLine(splitter, line);
      if (result == LineEditor::Result::kLine) entry += (entry.empty() ? "" : "\n") + line;
      if (go_on && splitter.incomplete()) continue;
      if (!TrimBlanks(entry).empty()) editor.Remember(entry);
      entry.clear();
      splitter = {};
    }
    exit_code_ = kDone;
  }

  int Finish() {
    if (connection_->in_transaction() && !stopped_) {
      Fail("SQL",
           absl::AbortedError("the input ended before COMMIT; the transaction was rolled back"));
    }
    return exit_code_;
  }

 private:
  bool is_parquet() const { return run_.global().output == Output::kParquet; }

  std::string Prompt(bool continued) const {
    const std::string name =
        connection_->settings().database + (connection_->in_transaction() ? "*" : "");
    return (continued ? std::string(name.size(), '.') : name) + "> ";
  }

  bool AddLine(sql::ScriptSplitter& splitter, const std::string& line, const std::string& name) {
    const absl::Status added = splitter.AddLine(line);
    if (added.ok()) return true;
    connection_->Fail();
    Fail(name, added);
    return false;
  }

  // Returns false if a statement failed, which drops the rest of the line.
  bool RunTypedLine(sql::ScriptSplitter& splitter, const std::string& line) {
    if (!AddLine(splitter, line, "the statement")) return false;
    while (const std::optional<sql::StatementText> statement = splitter.Next()) {
      const absl::Status status = SourceWordLength(statement->text) > 0
                                      ? Source(*statement)
                                      : Execute(*statement, /*timing=*/true);
      if (!status.ok()) Fail("the statement", status);
      if (std::exchange(stopped_, false) || !status.ok()) return false;
    }
    return true;
  }

  void RunInScript(const sql::StatementText& statement, const std::string& name) {
    if (IsQuit(statement.text)) {
      if (!at_prompt_) Finish();
      stopped_ = quit_ = true;
      return;
    }
    if (options_.echo) run_.io().out << "\n" << TrimBlanks(statement.text) << ";" << std::endl;
    const absl::Status status =
        SourceWordLength(statement.text) > 0
            ? Source(statement)
            : Execute(statement, options_.timing || connection_->settings().timing);
    // RunTool reports a closed output, which is no error if the reader has left.
    if (!status.ok() && run_.io().out.good()) Fail(name, status);
    stopped_ |= !run_.io().out.good() || run_.io().interrupted ||
                (!status.ok() && !options_.continue_on_error);
    if (run_.io().interrupted) exit_code_ = kInterrupted;
  }

  // Runs the file that the statement names. Its statements report their own errors.
  absl::Status Source(const sql::StatementText& statement) {
    const auto failed = [&](const absl::Status& error) {
      connection_->Fail();
      return statement.Relocate(error);
    };
    const absl::StatusOr<std::string> text =
        sql::SubstituteVariables(statement.text, connection_->settings().variables);
    if (!text.ok()) return failed(text.status());
    const size_t start = sql::StatementStart(*text);
    std::string_view given =
        TrimBlanks(std::string_view{*text}.substr(start + SourceWordLength(*text)));
    if (given.size() > 1 && (given[0] == '\'' || given[0] == '"') && given.ends_with(given[0]))
      given = given.substr(1, given.size() - 2);
    const std::string name = Printable(given);
    const auto refused = [&](const std::string& message) {
      return failed(ddl::ErrorAt(ErrorReason::kInvalidRequest, *text, start, message));
    };
    if (given.empty()) return refused("expected SOURCE and the name of a file");
    std::error_code error;
    const std::string path =
        std::filesystem::canonical(run_.AbsolutePath(std::string(given)), error).string();
    if (error) return refused(name + " cannot be read: " + error.message());
    std::ifstream file(path);
    if (file) file.peek();  // a directory opens, and fails only here
    if (!file) return refused(name + " cannot be read: " + std::generic_category().message(errno));
    if (!sourced_.insert(path).second) return refused(name + " would run itself");
    RunScript(file, name);
    sourced_.erase(path);
    return absl::OkStatus();
  }

  absl::Status Execute(const sql::StatementText& statement, bool timing) {
    const MonoTime start = run_.io().clock.MonoNow();
    RowPrinter printer(run_, /*row_ids=*/false, run_.global().OutputOr(Output::kTable));
    std::optional<sql::ResultHeader> result;
    const auto begin = [&](const sql::ResultHeader& header) {
      watcher_->HideProgress();
      result = header;
      if (is_parquet()) result->activity.reset();
      if (is_parquet() && std::exchange(has_result_, true))
        return UsageError("a Parquet file holds one result; run this statement separately");
      return result->activity ? absl::OkStatus() : printer.Start(header.columns);
    };
    const auto print = [&](const arrow::RecordBatch& batch) {
      return result->activity ? absl::OkStatus() : printer.Print(batch);
    };
    watcher_.emplace(run_, *connection_, at_prompt_);
    absl::StatusOr<std::string> message = connection_->Execute(statement, {begin, print});
    if (message.ok() && result && !result->activity) {
      absl::Status printed = run_.io().interrupted ? absl::OkStatus() : printer.End();
      run_.io().out.flush();
      if (run_.io().interrupted) {
        connection_->Fail();
        printed = absl::CancelledError("interrupted");
      }
      if (!printed.ok()) message = printed;
    }
    watcher_.reset();
    SKEP_RETURN_IF_ERROR(message.status());
    if (result && result->activity) SKEP_RETURN_IF_ERROR(ShowActivity(run_, *result->activity));
    run_.io().out.flush();
    if (!message->empty()) run_.Say(Printable(*message));
    const std::chrono::duration<double> elapsed = run_.io().clock.MonoNow() - start;
    if (timing) run_.io().err << fmt::format("Time: {:.3f} s", elapsed.count()) << std::endl;
    return absl::OkStatus();
  }

  void Fail(const std::string& what, const absl::Status& status) {
    run_.PrintError("run " + what, status);
    if (exit_code_ == kDone) exit_code_ = ExitCodeOf(status);
  }

  Run& run_;
  const Sql& options_;
  std::unique_ptr<sql::Connection> connection_;
  std::optional<StatementWatcher> watcher_;
  int exit_code_ = kDone;          // of the first failure
  std::set<std::string> sourced_;  // the files that SOURCE is running
  bool has_result_ = false;
  bool at_prompt_ = false;
  bool stopped_ = false;
  bool quit_ = false;
};

}  // namespace

absl::StatusOr<int> RunCommand(Run& run, const Sql& options) {
  const GlobalOptions& global = run.global();
  if (global.limit > 0 || !global.columns.empty())
    return UsageError("instead of --limit and --columns, use LIMIT and the SELECT list");
  if (global.output == Output::kName)
    return UsageError("rows are printed as table, json, jsonl, csv, tsv, hive or parquet");
  if (global.output == Output::kParquet && options.echo)
    return UsageError("--echo would write into the Parquet file; leave it out");
  // A misspelled file stops the run before its first statement.
  std::vector<std::ifstream> files(options.files.size());
  for (size_t i = 0; i < files.size(); ++i) {
    if (options.files[i] == "-") continue;
    files[i].open(run.AbsolutePath(options.files[i]));
    if (!files[i])
      return absl::NotFoundError(Printable(options.files[i]) + ": " +
                                 std::generic_category().message(errno));
  }
  SqlShell shell(run, options);
  SKEP_RETURN_IF_ERROR(shell.Connect());
  for (const std::string& text : options.statements) {
    std::istringstream input(text);
    shell.RunScript(input, "SQL");
  }
  for (size_t i = 0; i < files.size(); ++i) {
    const bool piped = options.files[i] == "-";
    shell.RunScript(piped ? run.io().in : files[i], piped ? "SQL" : Printable(options.files[i]));
  }
  if (options.statements.empty() && files.empty()) {
    const absl::Status editor =
        run.io().in_is_terminal ? LineEditor::LoadLibrary() : absl::OkStatus();
    if (!editor.ok())
      run.Warn(MessageOf(editor) + ". The input is read as a script, without a prompt");
    const bool has_prompt = run.io().in_is_terminal && editor.ok();
    has_prompt ? shell.RunPrompt() : shell.RunScript(run.io().in, "SQL");
  }
  return shell.Finish();
}

}  // namespace skep::cli
