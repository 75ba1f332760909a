// Statements about transactions and the connection's settings.

#include "client/sql/statements/statements.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::sql {
namespace {

absl::Status FinishBlockEnd(Context& context) {
  context.parser.TryOneOf({"WORK", "TRANSACTION"});
  SKEP_RETURN_IF_ERROR(context.parser.Finish());
  if (!context.transactions.in_block())
    context.environment.warn("there is no transaction in progress");
  return absl::OkStatus();
}

absl::Status SetFlag(std::string_view value, bool* flag) {
  *flag = AsciiEqualsIgnoreCase(value, "true");
  if (*flag || AsciiEqualsIgnoreCase(value, "false")) return absl::OkStatus();
  return MakeError(ErrorReason::kInvalidRequest, "expected true or false");
}

absl::Status ApplySetting(Context& context, const std::string& name, std::string_view value) {
  if (name == "hive.materializedview.rewriting")
    return SetFlag(value, &context.settings.rewrite_with_views);
  if (name == "skep.timing") return SetFlag(value, &context.settings.timing);
  if (name == "skep.threads" || name == "skep.memory.limit") {
    const bool threads = name == "skep.threads";
    const int64_t count = ParseInt64(value).value_or(0);
    const std::string sql = (threads ? "SET threads = " : "SET memory_limit = ") + StringSql(value);
    if ((!threads || (count >= 1 && count <= 1024)) && context.engine.FirstRow({sql}).ok())
      return absl::OkStatus();
    return MakeError(ErrorReason::kInvalidRequest,
                     threads ? "expected a number from 1 to 1024" : "expected a size such as 4GB");
  }
  if (name.starts_with("skep.") || AsciiEqualsIgnoreCase(name, "autocommit")) {
    return MakeError(ErrorReason::kNotSupported,
                     "the settings are skep.threads, skep.memory.limit, skep.timing and "
                     "hive.materializedview.rewriting");
  }
  const bool prefixed = name.find(':') != std::string::npos;
  context.settings.variables[prefixed ? name : "hiveconf:" + name] = value;
  if (!prefixed && name.find('.') != std::string::npos)
    context.environment.warn(name + " has no effect in Skep");
  return absl::OkStatus();
}

}  // namespace

absl::Status Begin(Context& context) {
  Parser& parser = context.parser;
  parser.TryOneOf({"WORK", "TRANSACTION"});
  auto mode = client::TransactionMode::kReadWrite;
  do {
    if (parser.Try("ISOLATION LEVEL")) parser.Expect("SNAPSHOT");
    if (parser.TryOneOf({"READ ONLY", "READ WRITE"}) == "READ ONLY")
      mode = client::TransactionMode::kReadOnly;
  } while (parser.Try(","));
  SKEP_RETURN_IF_ERROR(parser.Finish());
  SKEP_RETURN_IF_ERROR(context.transactions.BeginBlock(mode));
  context.message =
      "began transaction " + std::to_string((*context.transactions.ForReading())->id().value());
  return absl::OkStatus();
}

absl::Status Commit(Context& context) {
  SKEP_RETURN_IF_ERROR(FinishBlockEnd(context));
  if (context.transactions.in_block()) context.message = "committed";
  return context.transactions.CommitBlock();
}

absl::Status Rollback(Context& context) {
  SKEP_RETURN_IF_ERROR(FinishBlockEnd(context));
  if (context.transactions.in_block()) context.message = "rolled back";
  return context.transactions.RollbackBlock();
}

absl::Status Use(Context& context) {
  const size_t offset = context.parser.offset();
  const std::string database = context.parser.TakeIdentifier("a database");
  SKEP_RETURN_IF_ERROR(context.parser.Finish());
  SKEP_RETURN_IF_ERROR(context.CheckDatabase(database, offset));
  context.settings.database = database;
  return absl::OkStatus();
}

absl::Status Set(Context& context) {
  const size_t offset = context.parser.offset();
  if (context.parser.has_parameters())
    return context.parser.ErrorAt(offset, "SET takes no parameters; write the value");
  const std::string_view text = context.parser.text().substr(offset);
  const size_t equals = text.find('=');
  if (equals == std::string_view::npos)
    return context.parser.ErrorAt(offset, "expected SET name = value");
  const std::string name(TrimBlanks(text.substr(0, equals)));
  return context.At(offset, ApplySetting(context, name, TrimBlanks(text.substr(equals + 1))));
}

}  // namespace skep::sql
