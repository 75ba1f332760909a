// Functions that take a pattern or a path: LIKE, regular expressions, JSON and URLs.

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include "client/sql/kernels/kernels.h"
#include "client/sql/translate/casts.h"
#include "client/sql/translate/functions.h"
#include "client/sql/translate/single_evaluation.h"

namespace skep::sql {
namespace {

using enum TypeKind;

// DuckDB is fast for plain text between %s. Otherwise it tries every position for every %.
bool DuckdbMatchesQuickly(std::string_view pattern) {
  constexpr size_t kMaxPatternBytes = 100;
  if (pattern.ends_with('%')) pattern.remove_suffix(1);
  const bool plain =
      pattern.find_first_of("_\\") == pattern.npos && pattern.find('\0') == pattern.npos;
  return pattern.size() <= kMaxPatternBytes && (plain || std::ranges::count(pattern, '%') <= 1);
}

Value Like(const Call& call) {
  const Value text = call.As(0, kString), pattern = call.As(1, kString);
  if (!pattern.literal || !DuckdbMatchesQuickly(pattern.literal->text))
    return call.site.Call("like", {text, pattern}, {kBoolean}, kernels::Like);
  // In Hive a backslash escapes only % and _. DuckDB optimizes only patterns without ESCAPE.
  const std::string escaped =
      absl::StrReplaceAll(pattern.literal->text, {{"\\%", "\\%"}, {"\\_", "\\_"}, {"\\", "\\\\"}});
  return Expand(escaped.find('\\') == escaped.npos ? "{0} LIKE {1}" : "{0} LIKE {1} ESCAPE '\\'",
                {text, StringLiteral(escaped)},
                {kBoolean});
}

// The patterns are tried in order, and a NULL among them ends the search.
Value LikeList(const Call& call) {
  const auto is_null = [](const Value& value) { return value.untyped; };
  if (std::ranges::any_of(call.arguments, is_null)) return TypedNull({kBoolean});
  const bool any = call.name == "likeany";
  return EvaluateOnce(call.arguments, call.size(), [&](const std::vector<Value>& all) -> Value {
    std::string sql = "(CASE WHEN " + all[0].sql + " IS NULL THEN NULL";
    for (const Value& pattern : std::span(all).subspan(1)) {
      sql += fmt::format(" WHEN {} IS NULL THEN NULL WHEN {} = {} THEN {}",
                         pattern.sql,
                         Like({call.site, "like", {all[0], pattern}}).sql,
                         any,
                         any);
    }
    return {sql + fmt::format(" ELSE {} END)", !any), {kBoolean}};
  });
}

// What a regular expression matches, if that is only one text, and not the empty one.
std::optional<std::string> PlainText(std::string_view regex) {
  std::string text;
  for (size_t i = 0; i < regex.size(); ++i) {
    if (regex[i] == '\\' && i + 1 < regex.size() && absl::ascii_ispunct(regex[i + 1])) {
      ++i;
    } else if (std::string_view("\\^$.|?*+()[]{}").find(regex[i]) != std::string_view::npos) {
      return std::nullopt;
    }
    text += regex[i];
  }
  return text.empty() ? std::nullopt : std::optional(text);
}

Value Split(const Call& call) {
  const Value text = call.As(0, kString), pattern = call.As(1, kString);
  if (const auto plain = pattern.literal ? PlainText(pattern.literal->text) : std::nullopt)
    return Expand("string_split({0}, {1})", {text, StringLiteral(*plain)}, ListType({kString}));
  const Value json = call.site.Call(call.name, {text, pattern}, {kString}, kernels::Split);
  return Expand(R"(from_json({0}, '["VARCHAR"]'))", {json}, ListType({kString}));
}

Value Xpath(const Call& call) {
  using Result = kernels::XpathResult;
  static const std::map<std::string, TypeKind> numbers = {{"xpath_short", kSmallint},
                                                          {"xpath_int", kInt},
                                                          {"xpath_long", kBigint},
                                                          {"xpath_float", kFloat},
                                                          {"xpath_double", kDouble},
                                                          {"xpath_number", kDouble}};
  const auto evaluate = [&](Result kind, TypeKind type) {
    return call.site.Call(
        call.name, {call.As(0, kString), call.As(1, kString)}, {type}, kernels::Xpath(kind));
  };
  if (call.name == "xpath_string") return evaluate(Result::kString, kString);
  if (call.name == "xpath_boolean") return evaluate(Result::kBoolean, kBoolean);
  if (numbers.contains(call.name))
    return Cast(call.site, evaluate(Result::kNumber, kDouble), numbers.at(call.name));
  return Expand(R"(from_json({0}, '["VARCHAR"]'))",
                {evaluate(Result::kStrings, kString)},
                ListType({kString}));
}

Value StringToMap(const Call& call) {
  std::vector<Value> arguments = {{}, StringLiteral(","), StringLiteral(":")};
  for (size_t i = 0; i < call.size(); ++i)
    arguments[i] =
        call.Other("coalesce", {call.As(i, kString), i == 0 ? TypedNull({kString}) : arguments[i]});
  const Value json = call.site.Call(call.name, arguments, {kString}, kernels::StrToMap);
  return Expand("CAST(coalesce({0}, {1}) AS JSON)",
                {json, StringLiteral("{}")},
                {.kind = kMap, .children = {{kString}, {kString}}});
}

Value ParseUrl(const Call& call) {
  std::vector<Value> arguments;
  for (size_t i = 0; i < call.size(); ++i) arguments.push_back(call.As(i, kString));
  return call.site.Call(call.name, arguments, {kString}, kernels::ParseUrl);
}

}  // namespace

void AddPatternFunctions(FunctionTable& table) {
  table.Add(
      "xpath xpath_string xpath_boolean xpath_short xpath_int xpath_long xpath_float xpath_double "
      "xpath_number",
      {2, 2, Xpath});
  table.Add("like", {2, 2, Like});
  table.Add("likeany likeall", {2, kAnyNumber, LikeList});
  table.AddKernel("rlike regexp", {kString, kString}, kBoolean, kernels::Rlike);
  table.AddKernel("regexp_replace", {kString, kString, kString}, kString, kernels::RegexpReplace);
  table.AddKernel("regexp_extract",
                  {kString, kString, kInt},
                  kString,
                  kernels::RegexpExtract,
                  {IntegerLiteral(1)});
  table.Add("split", {2, 2, Split});
  table.Add("str_to_map", {1, 3, StringToMap});
  table.AddKernel("get_json_object", {kString, kString}, kString, kernels::GetJsonObject);
  table.Add("parse_url", {2, 3, ParseUrl});
}

}  // namespace skep::sql
