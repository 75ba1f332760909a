// Statements about transactions and the connection's settings.

#include <algorithm>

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

constexpr char kTimeZoneSetting[] = "hive.local.time.zone";

absl::Status SetTimeZone(const std::string& name, TimeZone* zone) {
  const std::optional<TimeZone> found =
      AsciiEqualsIgnoreCase(name, "local") ? TimeZone::Local() : TimeZone::Parse(name);
  if (!found)
    return MakeError(ErrorReason::kInvalidRequest,
                     "unknown time zone; use a name such as Europe/Berlin, or GMT+2");
  *zone = *found;
  return absl::OkStatus();
}

// nullopt if it has not been set.
std::optional<std::string> ValueOf(const Settings& settings, const std::string& name) {
  if (name == kTimeZoneSetting) return settings.zone.name();
  if (name == "hive.materializedview.rewriting")
    return settings.rewrite_with_views ? "true" : "false";
  if (name == "skep.timing") return settings.timing ? "true" : "false";
  const auto found =
      settings.variables.find(name.find(':') != name.npos ? name : "hiveconf:" + name);
  if (found != settings.variables.end()) return found->second;
  if (name == "skep.memory.limit") return "80%";
  if (name == "skep.cache.size") return "1GiB";
  return std::nullopt;
}

absl::Status Show(Context& context, const std::string& name) {
  std::optional<std::string> value = ValueOf(context.settings, name);
  if (name == "skep.threads") {
    SKEP_ASSIGN_OR_RETURN(
        const auto row,
        context.engine.FirstRow({"SELECT CAST(current_setting('threads') AS VARCHAR)", {{}}}));
    value = row[0].value_or(Scalar()).text;
  }
  return context.EmitLines("set", {name + (value ? "=" + *value : " is undefined")});
}

absl::Status ApplyOwnSetting(Context& context, const std::string& name, std::string_view value) {
  if (name == "skep.timing") return SetFlag(value, &context.settings.timing);
  if (name == "skep.memory.limit") return context.settings.memory.SetLimit(context.engine, value);
  if (name == "skep.cache.size") return context.settings.memory.SetCacheSize(context.engine, value);
  if (name == "skep.threads") {
    const int64_t count = ParseInt64(value).value_or(0);
    if (count >= 1 && count <= 1024 &&
        context.engine.FirstRow({"SET threads = " + StringSql(value)}).ok())
      return absl::OkStatus();
    return MakeError(ErrorReason::kInvalidRequest, "expected a number from 1 to 1024");
  }
  return MakeError(
      ErrorReason::kNotSupported,
      "there is no such setting; the settings are skep.threads, skep.memory.limit, "
      "skep.cache.size, skep.timing, hive.local.time.zone and hive.materializedview.rewriting");
}

absl::Status ApplySetting(Context& context, const std::string& name, std::string_view value) {
  if (name == kTimeZoneSetting) return SetTimeZone(std::string(value), &context.settings.zone);
  if (name == "hive.materializedview.rewriting")
    return SetFlag(value, &context.settings.rewrite_with_views);
  const bool own = name.starts_with("skep.") || AsciiEqualsIgnoreCase(name, "autocommit");
  if (own) SKEP_RETURN_IF_ERROR(ApplyOwnSetting(context, name, value));
  const bool prefixed = name.find(':') != std::string::npos;
  context.settings.variables[prefixed ? name : "hiveconf:" + name] = value;
  if (!own && !prefixed && name.find('.') != std::string::npos)
    context.environment.warn(name + " has no effect in Skep");
  return absl::OkStatus();
}

}  // namespace

absl::Status Begin(Context& context) {
  Parser& parser = context.parser;
  parser.TryOneOf({"WORK", "TRANSACTION"});
  client::BeginOptions options;
  do {
    if (parser.Try("ISOLATION LEVEL")) {
      const std::string_view level = parser.TryOneOf({"SNAPSHOT", "SERIALIZABLE"});
      if (level.empty()) parser.Expected("SNAPSHOT or SERIALIZABLE");
      if (level == "SERIALIZABLE") options.isolation = client::Isolation::kSerializable;
    }
    if (parser.TryOneOf({"READ ONLY", "READ WRITE"}) == "READ ONLY")
      options.mode = client::TransactionMode::kReadOnly;
  } while (parser.Try(",") || parser.At("ISOLATION LEVEL"));
  SKEP_RETURN_IF_ERROR(parser.Finish());
  SKEP_RETURN_IF_ERROR(context.transactions.BeginBlock(options));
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
  if (context.parser.Try("TIME ZONE")) {
    const std::string zone =
        context.parser.Try("LOCAL") ? "local" : context.parser.TakeString("a time zone in quotes");
    SKEP_RETURN_IF_ERROR(context.parser.Finish());
    return context.At(offset, SetTimeZone(zone, &context.settings.zone));
  }
  if (context.parser.At("AUTOCOMMIT FALSE"))
    return context.parser.ErrorAt(offset,
                                  "each statement commits; group statements with BEGIN and COMMIT");
  if (context.parser.Try("AUTOCOMMIT TRUE")) return context.parser.Finish();
  const std::string_view text = context.parser.text().substr(offset);
  const size_t equals = text.find('=');
  const std::string name(TrimBlanks(text.substr(0, equals)));
  if (equals != std::string_view::npos)
    return context.At(offset, ApplySetting(context, name, TrimBlanks(text.substr(equals + 1))));
  if (name.empty() || name.find(' ') != std::string::npos)
    return context.parser.ErrorAt(offset, "expected SET name = value");
  return Show(context, name);
}

absl::Status Reset(Context& context) {
  const std::string_view names = TrimBlanks(context.parser.text().substr(context.parser.offset()));
  const auto resets = [&](std::string_view name) {
    return names.empty() || std::ranges::count(SplitText(names, ' '), name) > 0;
  };
  Settings& settings = context.settings;
  if (resets(kTimeZoneSetting)) settings.zone = Settings().zone;
  if (resets("hive.materializedview.rewriting"))
    settings.rewrite_with_views = Settings().rewrite_with_views;
  if (resets("skep.threads"))
    SKEP_RETURN_IF_ERROR(context.engine.FirstRow({"RESET threads"}).status());
  if (resets("skep.memory.limit"))
    SKEP_RETURN_IF_ERROR(settings.memory.SetLimit(context.engine, std::nullopt));
  if (resets("skep.cache.size"))
    SKEP_RETURN_IF_ERROR(settings.memory.SetCacheSize(context.engine, std::nullopt));
  if (resets("skep.timing")) settings.timing = false;
  constexpr std::string_view kPrefix = "hiveconf:";
  std::erase_if(settings.variables, [&](const auto& variable) {
    return variable.first.starts_with(kPrefix) && resets(variable.first.substr(kPrefix.size()));
  });
  return absl::OkStatus();
}

}  // namespace skep::sql
