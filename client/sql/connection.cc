#include "client/sql/connection.h"

#include <algorithm>
#include <new>
#include <set>
#include <utility>

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>

#include "client/sql/statements/settings.h"
#include "client/sql/statements/statements.h"
#include "client/sql/syntax/hive_settings.h"
#include "client/sql/translate/functions.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/location.h"

namespace skep::sql {
namespace {

// Where a statement may run.
enum class Allowed { kAnywhere, kOutsideTransaction, kAlsoAfterError };

struct StatementKind {
  std::string_view keywords;
  absl::Status (*execute)(Context&);
  Allowed allowed = Allowed::kAnywhere;
};

constexpr Allowed kAlone = Allowed::kOutsideTransaction;

// The first match counts.
constexpr StatementKind kStatements[] = {
    {"BEGIN", Begin, kAlone},
    {"START TRANSACTION", Begin, kAlone},
    {"COMMIT", Commit, Allowed::kAlsoAfterError},
    {"ROLLBACK", Rollback, Allowed::kAlsoAfterError},
    {"ABORT TRANSACTIONS", AbortTransactions},
    {"USE", Use},
    {"SET", Set},
    {"RESET", Reset},
    {"EXPLAIN", Explain},
    {"LOAD DATA", LoadData},
    {"TRUNCATE", Truncate},
    {"CREATE DATABASE", CreateDatabase, kAlone},
    {"CREATE SCHEMA", CreateDatabase, kAlone},
    {"ALTER DATABASE", AlterDatabase, kAlone},
    {"ALTER SCHEMA", AlterDatabase, kAlone},
    {"DROP DATABASE", DropDatabase, kAlone},
    {"DROP SCHEMA", DropDatabase, kAlone},
    {"CREATE MATERIALIZED VIEW", CreateView, kAlone},
    {"ALTER MATERIALIZED VIEW", AlterView, kAlone},
    {"DROP MATERIALIZED VIEW", DropView, kAlone},
    {"SHOW MATERIALIZED VIEWS", ShowViews},
    {"CREATE VIEW", CreatePlainView, kAlone},
    {"CREATE OR REPLACE VIEW", ReplacePlainView, kAlone},
    {"ALTER VIEW", AlterPlainView, kAlone},
    {"DROP VIEW", DropPlainView},
    {"SHOW VIEWS", ShowPlainViews},
    {"CREATE TEMPORARY MACRO", CreateMacro},
    {"DROP TEMPORARY MACRO", DropMacro},
    {"CREATE", CreateTable, kAlone},
    {"ALTER TABLE", AlterTable, kAlone},
    {"DROP TABLE", DropTable, kAlone},
    {"UNDROP TABLE", UndropTable, kAlone},
    {"ANALYZE TABLE", Analyze, kAlone},
    {"MSCK", RepairTable},
    {"EXPORT TABLE", Export, kAlone},
    {"IMPORT", Import, kAlone},
    {"DESCRIBE DATABASE", DescribeDatabase},
    {"DESC DATABASE", DescribeDatabase},
    {"DESCRIBE", Describe},
    {"DESC", Describe},
    {"SHOW CREATE TABLE", ShowCreateTable},
    {"SHOW DATABASES", ShowDatabases},
    {"SHOW SCHEMAS", ShowDatabases},
    {"SHOW TABLES", ShowTables},
    {"SHOW COLUMNS", ShowColumns},
    {"SHOW PARTITIONS", ShowPartitions},
    {"SHOW HISTORY", ShowHistory},
    {"SHOW TBLPROPERTIES", ShowProperties},
    {"SHOW FUNCTIONS", ShowFunctions},
    {"SHOW TRANSACTIONS", ShowTransactions},
    {"SHOW LOCKS", ShowLocks},
    {"SHOW COMPACTIONS", ShowCompactions},
};

// Statements of Hive that Skep lacks, and what to use instead.
constexpr std::pair<std::string_view, std::string_view> kUnsupported[] = {
    {"GRANT", "roles are set in the daemon's settings"},
    {"REVOKE", "roles are set in the daemon's settings"},
    {"ADD", "no Java code or script is run; see SHOW FUNCTIONS"},
    {"SOURCE", "only `skepctl sql` reads scripts"},
    {"!", "of Beeline's commands, `skepctl sql` has only !run and !quit"},
    {"DFS", "use the tools of the filesystem"},
    {"LOCK", "each write takes its own locks"},
    {"UNLOCK", "locks end with their transaction"},
    {"ABORT COMPACTIONS", "use `skepctl cancel`"},
    {"SHOW TABLE EXTENDED", "use DESCRIBE FORMATTED"},
    {"SHOW CREATE DATABASE", "use DESCRIBE DATABASE"},
};

// Statements of other systems, and what to use instead.
constexpr std::pair<std::string_view, std::string_view> kForeign[] = {
    {"RENAME", "write ALTER TABLE name RENAME TO new_name"},
    {"COPY", "`skepctl ingest` loads a file, and `skepctl read` with -o csv writes one"},
    {"VACUUM", "write ALTER TABLE name COMPACT 'major'"},
    {"OPTIMIZE", "write ALTER TABLE name COMPACT 'major'"},
    {"REPLACE", "to insert or update by a key, use MERGE INTO"},
    {"UPSERT", "to insert or update by a key, use MERGE INTO"},
    {"\\", "use SHOW TABLES or DESCRIBE name"},
    {".", "use SHOW TABLES or DESCRIBE name"},
};

constexpr std::string_view kOtherKeywords =
    "AND BETWEEN BUCKETS CASE CLUSTERED COMPACT COMPUTE DELETE DISTINCT EXISTS EXTENDED EXTERNAL "
    "FORMATTED FROM GROUP HAVING INSERT INTO JOIN LATERAL LIMIT LOCATION MATCHED MERGE NULL ORDER "
    "OVERWRITE PARTITION PARTITIONED REBUILD RENAME ROW__ID SELECT STATISTICS STORED THEN UNION "
    "TABLESAMPLE TEMPORARY UPDATE USING VALUES WHEN WHERE WITH";

std::string AdviceForUnknownStatement(const Parser& parser) {
  if (TrimBlanks(parser.text()).ends_with(".sql"))
    return "to run a file, use `skepctl sql -f FILE`";
  for (const auto& [keywords, instead] : kForeign) {
    if (parser.At(keywords)) return std::string(instead);
  }
  std::vector<std::string> alike;
  for (const StatementKind& kind : kStatements) {
    if (parser.At(kind.keywords.substr(0, kind.keywords.find(' '))))
      alike.emplace_back(kind.keywords);
  }
  if (!alike.empty())
    return (alike.size() > 1 ? "write one of " : "write ") + JoinText(alike, ", ");
  return "begin with a word such as SELECT, INSERT, UPDATE, DELETE, MERGE, CREATE, ALTER, DROP, "
         "SHOW or DESCRIBE";
}

absl::StatusOr<StatementKind> TakeKind(Parser& parser) {
  if (parser.AtDataStatement()) return StatementKind{"", ExecuteDataStatement};
  for (const StatementKind& kind : kStatements) {
    if (parser.Try(kind.keywords)) return kind;
  }
  for (const auto& [keywords, instead] : kUnsupported) {
    if (parser.At(keywords))
      parser.Fail(parser.offset(),
                  std::string(keywords) + " is not supported; " + std::string(instead),
                  ErrorReason::kNotSupported);
  }
  parser.Fail(parser.offset(),
              "unknown or unsupported statement; " + AdviceForUnknownStatement(parser));
  return parser.Finish();
}

// Hive looks for a path without scheme or host on the default filesystem, and Skep does not.
absl::Status CheckPathsAreWhole(Context& context) {
  std::string remote;
  for (const std::string_view name : {"fs.default.name", "fs.defaultFS"}) {
    const std::string value = HiveSetting(context.settings.variables, name);
    if (!value.empty() && !value.starts_with("file:")) remote = value;
  }
  const ddl::TokenStream& tokens = context.parser.tokens();
  const ddl::Token& first = tokens.Peek();
  if (remote.empty() || first.IsWord("SET")) return absl::OkStatus();
  for (size_t i = 1; tokens.Peek(i).kind != ddl::TokenKind::kEnd; ++i) {
    const ddl::Token& word = tokens.Peek(i);
    const ddl::Token& path = tokens.Peek(i + 1);
    if (path.kind != ddl::TokenKind::kString) continue;
    const bool is_path = word.IsWord("LOCATION") || (first.IsWord("EXPORT") && word.IsWord("TO")) ||
                         (first.IsWord("IMPORT") && word.IsWord("FROM")) ||
                         ((word.IsWord("INPATH") || word.IsWord("DIRECTORY")) &&
                          !tokens.Peek(i - 1).IsWord("LOCAL"));
    const size_t scheme_end = path.text.find("://");
    const bool has_host = scheme_end != std::string::npos && path.text[scheme_end + 3] != '/';
    const bool below_table =
        first.IsWord("ALTER") && scheme_end == std::string::npos && !path.text.starts_with('/');
    if (!is_path || has_host || below_table || path.text.starts_with("file:")) continue;
    return context.parser.ErrorAt(
        path.offset,
        fmt::format("Hive would look for this path on {}, but Skep does not follow fs.defaultFS; "
                    "write the whole URI, with file: for a local path",
                    fs::PrintableLocation(remote)),
        ErrorReason::kNotSupported);
  }
  return absl::OkStatus();
}

absl::Status Dispatch(Context& context) {
  Parser& parser = context.parser;
  SKEP_RETURN_IF_ERROR(CheckPathsAreWhole(context));
  const size_t start = parser.offset();
  SKEP_ASSIGN_OR_RETURN(
      const StatementKind kind,
      context.given_rows != nullptr ? StatementKind({"", InsertGivenRows}) : TakeKind(parser));
  if (context.transactions.failed() && kind.allowed != Allowed::kAlsoAfterError) {
    return parser.ErrorAt(start,
                          "the transaction was rolled back after an error; end it with ROLLBACK",
                          ErrorReason::kOperationNotAllowed);
  }
  if (context.transactions.in_block() && kind.allowed == Allowed::kOutsideTransaction) {
    return parser.ErrorAt(
        start,
        std::string(kind.keywords) +
            " cannot run inside a transaction; run it before BEGIN or after COMMIT",
        ErrorReason::kOperationNotAllowed);
  }
  try {
    return kind.execute(context);
  } catch (const std::bad_alloc&) {
    return OutOfMemory();
  }
}

}  // namespace

bool IsStatementWord(std::string_view word) {
  const auto begins = [&](std::string_view keywords) {
    return AsciiEqualsIgnoreCase(keywords.substr(0, keywords.find(' ')), word);
  };
  return std::ranges::any_of(kStatements, begins, &StatementKind::keywords) ||
         std::ranges::any_of(kUnsupported, [&](const auto& one) { return begins(one.first); }) ||
         Parser(word).AtDataStatement();
}

absl::StatusOr<std::string_view> TakeStatementKeywords(Parser& parser) {
  SKEP_ASSIGN_OR_RETURN(const StatementKind kind, TakeKind(parser));
  return kind.keywords;
}

struct Connection::State {
  State(Environment given, std::unique_ptr<Engine> opened)
      : environment(std::move(given)), engine(std::move(opened)), transactions(environment) {}

  const Environment environment;
  const std::unique_ptr<Engine> engine;
  TransactionControl transactions;
  Settings settings;
  std::atomic<bool> interrupted = false;
  std::optional<int64_t> changed_rows;
};

Connection::Connection(std::unique_ptr<State> state) : state_(std::move(state)) {}
Connection::~Connection() = default;

absl::StatusOr<std::unique_ptr<Connection>> Connection::Open(Environment environment) {
  SKEP_ASSIGN_OR_RETURN(std::unique_ptr<Engine> engine, Engine::Open(environment.fs));
  auto state = std::make_unique<State>(std::move(environment), std::move(engine));
  SKEP_RETURN_IF_ERROR(state->settings.memory.SetLimit(*state->engine, std::nullopt));
  return std::unique_ptr<Connection>(new Connection(std::move(state)));
}

absl::StatusOr<std::string> Connection::Execute(const StatementText& statement,
                                                const ResultSink& sink,
                                                std::span<const Expression> parameters,
                                                const arrow::RecordBatch* rows) {
  State& state = *state_;
  state.interrupted = false;
  state.environment.warn.Forget();
  const absl::StatusOr<std::string> text =
      SubstituteVariables(statement.text, state.settings.variables);
  bool has_result = false;
  const ResultSink watched_sink{[&](const ResultHeader& header) {
                                  has_result = true;
                                  return sink.start(header);
                                },
                                sink.batch};
  const auto new_parser = [&] { return Parser(text.ok() ? *text : statement.text, parameters); };
  // A statement pins its tables one by one, so the cleaner may reach one before it does. It then
  // runs again, and this time holds back the cleaning of all tables.
  absl::Status status;
  for (const bool pins_all : {false, true}) {
    state.transactions.set_pins_all(pins_all);
    const bool in_block = state.transactions.in_block();
    Context context{state.environment,
                    *state.engine,
                    state.transactions,
                    state.settings,
                    state.interrupted,
                    watched_sink,
                    new_parser()};
    context.given_rows = rows;
    // Also after an exception, or the next statement would commit what this one has written so far.
    absl::Cleanup fail = [&] { state.transactions.Fail(); };
    status = text.ok() ? Dispatch(context) : text.status();
    for (const std::string& warning : state.engine->TakeWarnings()) state.environment.warn(warning);
    if (status.ok()) status = state.transactions.EndStatement();
    if (status.ok()) {
      std::move(fail).Cancel();
      state.changed_rows = context.changed_rows;
      return std::move(context.message);
    }
    if (ReasonOf(status) != ErrorReason::kSnapshotTooOld || in_block || has_result ||
        context.wrote_external || state.interrupted) {
      break;
    }
  }
  if (state.interrupted && ReasonOf(status) != ErrorReason::kOutcomeUnknown &&
      !absl::IsCancelled(status)) {
    status = absl::CancelledError("interrupted");
  }
  if (ddl::HasPosition(status)) return statement.Relocate(status);
  const Parser parser = new_parser();
  ErrorMetadata place = MetadataOf(statement.Relocate(parser.ErrorAt(parser.offset(), "")));
  return Annotate(status, fmt::format("line {}, column {}", place["line"], place["column"]));
}

absl::Status Connection::Use(const std::string& database) {
  SKEP_ASSIGN_OR_RETURN(const std::string name, MakeDatabaseName(database));
  return Execute({"USE `" + name + "`"}, {}).status();
}

absl::Status Connection::Configure(const std::string& name, const std::string& value) {
  return SetInitialValue(state_->environment, *state_->engine, state_->settings, name, value);
}

std::optional<int64_t> Connection::changed_rows() const { return state_->changed_rows; }
void Connection::Fail() { state_->transactions.Fail(); }
bool Connection::in_transaction() const { return state_->transactions.in_block(); }
Settings& Connection::settings() { return state_->settings; }

std::vector<std::string> Connection::CompletionWords() {
  std::set<std::string> words;
  const auto add_keywords = [&](std::string_view list) {
    for (const std::string_view word : SplitText(list, ' ')) words.emplace(word);
  };
  add_keywords(kOtherKeywords);
  for (const StatementKind& kind : kStatements) add_keywords(kind.keywords);
  for (const std::string& name : FunctionTable::Get().Names()) words.insert(name);
  if (const auto tables = state_->environment.session.ListTables(); tables.ok()) {
    for (const client::TableDescription& table : *tables) {
      words.insert({table.name.database, table.name.ToString()});
      if (table.name.database == state_->settings.database) words.insert(table.name.table);
      for (const client::ColumnSpec& column : table.columns) words.insert(column.name);
      for (const client::ColumnSpec& column : table.partition_columns) words.insert(column.name);
    }
  }
  return {words.begin(), words.end()};
}

void Connection::Interrupt() {
  state_->interrupted = true;
  state_->engine->Interrupt();
  state_->transactions.InterruptWait();
}

Progress Connection::progress() const {
  const ScanProgress scans = state_->engine->progress();
  return {state_->transactions.waiting(),
          scans.rows,
          static_cast<double>(scans.splits_done) /
              static_cast<double>(std::max<int64_t>(scans.splits, 1))};
}

}  // namespace skep::sql
