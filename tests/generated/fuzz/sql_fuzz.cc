// Entries for Hive's SQL.

#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "client/ddl/create_table.h"
#include "client/ddl/transcript.h"
#include "client/sql/syntax/parser.h"
#include "client/sql/syntax/script.h"
#include "client/sql/syntax/variables.h"
#include "client/sql/translate/translator.h"
#include "storage/base/check.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/fs/posix/posix_file_system.h"
#include "tests/generated/fuzz/checks.h"
#include "tests/generated/fuzz/parser_entries.h"

namespace skep::fuzz {
namespace {

// Every name stands for this table.
absl::StatusOr<client::TableInfo> FindTable(const TableName& name) {
  static const ddl::CreateTable definition = *ddl::ParseCreateTable(
      "CREATE TABLE t (i INT, g BIGINT, f DOUBLE, m DECIMAL(9,2), b BOOLEAN, s STRING, c CHAR(3), "
      "x BINARY, d DATE, ts TIMESTAMP, a ARRAY<INT>, k MAP<STRING,INT>, r STRUCT<u:INT,w:STRING>) "
      "PARTITIONED BY (p INT)");
  client::TableInfo table{{.name = name}};
  table.schema.columns = definition.columns;
  table.schema.partition_columns = definition.partition_columns;
  return table;
}

sql::Engine& SharedEngine() {
  static fs::PosixFileSystem unused;
  static const std::unique_ptr<sql::Engine> engine = *sql::Engine::Open(unused);
  return *engine;
}

absl::Status RunRelation(const sql::Translator& translator, const sql::Relation& relation) {
  SKEP_ASSIGN_OR_RETURN(const sql::Plan plan, translator.MakePlan(relation));
  absl::Status status = SharedEngine().Run(plan, [&](const sql::Chunk& chunk) -> sql::ChunkAction {
    return [converted = sql::ToBatch(chunk, plan.columns).status()] { return converted; };
  });
  if (ReasonOf(status) == ErrorReason::kValueOutOfRange ||
      MessageOf(status).find("syntax error") == std::string::npos)
    return status;
  return absl::InternalError(MessageOf(status) + " in " + plan.sql);
}

absl::Status RunStatement(const std::string& original) {
  SKEP_ASSIGN_OR_RETURN(const std::string text,
                        sql::SubstituteVariables(original, {{"hivevar:n", "1"}}));
  sql::Parser parser(text);
  const sql::DataStatement statement = parser.TakeDataStatement();
  SKEP_RETURN_IF_ERROR(parser.Finish());
  // These can be asked for gigabytes.
  for (const char* function : {"repeat", "space", "lpad", "rpad"}) {
    if (AsciiLower(text).find(function) != std::string::npos) return absl::OkStatus();
  }
  sql::Translator translator(SharedEngine(), text, {"default", Timestamp(), FindTable});
  if (const auto* query = std::get_if<sql::Query>(&statement))
    return RunRelation(translator, translator.TranslateQuery(*query));
  if (const auto* change = std::get_if<sql::Change>(&statement))
    return RunRelation(translator, translator.TranslateChange(*change));
  for (const sql::Insert& insert : std::get<std::vector<sql::Insert>>(statement)) {
    SKEP_RETURN_IF_ERROR(
        RunRelation(translator, translator.TranslateInsert(insert, *FindTable({"default", "t"}))));
  }
  return absl::OkStatus();
}

}  // namespace

int FuzzSql(const uint8_t* data, size_t size) {
  const auto run = [](const sql::StatementText& statement) {
    Succeeded(
        statement.Relocate(RunStatement(statement.text)),
        {ErrorReason::kInvalidRequest, ErrorReason::kNotSupported, ErrorReason::kValueOutOfRange});
  };
  sql::ScriptSplitter splitter;
  for (const std::string_view line : SplitText(AsText(data, size), '\n')) {
    if (!splitter.AddLine(line).ok()) return 0;
    while (const std::optional<sql::StatementText> statement = splitter.Next()) run(*statement);
  }
  if (const std::optional<sql::StatementText> statement = splitter.Rest()) run(*statement);
  return 0;
}

int FuzzDdl(const uint8_t* data, size_t size) {
  for (const std::string& text : ddl::SplitStatements(AsText(data, size))) {
    const absl::StatusOr<ddl::CreateTable> table = ddl::ParseCreateTable(text);
    if (!Succeeded(table.status(), {ErrorReason::kInvalidRequest, ErrorReason::kNotSupported}))
      continue;
    table->RegistryProperties();
    for (const Column& column : table->columns) {
      const absl::StatusOr<HiveType> type = ParseHiveType(column.type.ToString());
      if (Succeeded(type.status(), {ErrorReason::kInvalidRequest}))
        SKEP_CHECK(*type == column.type);
    }
  }
  return 0;
}

}  // namespace skep::fuzz
