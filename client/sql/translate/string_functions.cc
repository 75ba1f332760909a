// Functions of strings and binaries, and pattern matching.

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/sql/translate/casts.h"
#include "client/sql/translate/functions.h"

namespace skep::sql {
namespace {

using enum TypeKind;

// Rewrites a string, such as a pattern, with a function that does not fail.
Value Rewrite(const Call& call,
              size_t index,
              const std::string& label,
              std::string (*rewrite)(std::string_view)) {
  const auto kernel = [rewrite](std::span<const Scalar> arguments, Scalar* result) {
    result->text = rewrite(arguments[0].text);
    return Computed::kValue;
  };
  return call.site.Call(label, {call.As(index, kString)}, {kString}, kernel);
}

// In Hive a backslash escapes only % and _.
std::string LikePattern(std::string_view pattern) {
  std::string result;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const std::string_view rest = pattern.substr(i);
    if (rest[0] == '\\' && !rest.starts_with("\\%") && !rest.starts_with("\\_")) result += '\\';
    result += rest[0];
  }
  return result;
}

Value Like(const Call& call) {
  const Value pattern = Rewrite(call, 1, "like_pattern", LikePattern);
  // DuckDB optimizes only patterns without ESCAPE.
  const bool plain = pattern.literal && pattern.literal->text.find('\\') == std::string::npos;
  return Expand(plain ? "{0} LIKE {1}" : "{0} LIKE {1} ESCAPE '\\'",
                {call.As(0, kString), pattern},
                {kBoolean});
}

// From Java's "$1" and "\$" to RE2's "\1" and "$".
std::string Replacement(std::string_view java) {
  std::string result;
  for (size_t i = 0; i < java.size(); ++i) {
    const bool last = i + 1 == java.size();
    if (java[i] == '$' && !last && absl::ascii_isdigit(java[i + 1])) {
      result += '\\';
      continue;
    }
    if (java[i] == '\\' && !last) ++i;
    result.append(java[i] == '\\' ? 2 : 1, java[i]);
  }
  return result;
}

Value RegexpReplace(const Call& call) {
  return Expand(
      "regexp_replace({0}, {1}, {2}, 'g')",
      {call.As(0, kString), call.As(1, kString), Rewrite(call, 2, "replacement", Replacement)},
      {kString});
}

Value Concatenate(const Call& call) {
  const auto all_are = [&](TypeKind kind) {
    return std::ranges::all_of(call.arguments, [=](const Value& v) { return v.type.kind == kind; });
  };
  const TypeKind kind = all_are(kBinary) ? kBinary : kString;
  std::vector<std::string> parts;
  for (size_t i = 0; i < call.size(); ++i) parts.push_back(call.As(i, kind).sql);
  return {"(" + JoinInGroups(std::move(parts), " || ", "(", ")") + ")", {kind}};
}

Value ConcatenateWithSeparator(const Call& call) {
  const Value separator = call.As(0, kString);
  std::vector<Value> parts{separator};
  for (size_t i = 1; i < call.size(); ++i) {
    if (call[i].type.kind != kList) {
      parts.push_back(call.As(i, kString));
      continue;
    }
    const Value strings = Cast(call.site, call[i], ListType({kString}));
    parts.push_back(Expand(
        "list_aggregate(list_transform({0}, lambda e: coalesce(e, 'null')), 'string_agg', {1})",
        {strings, separator},
        {kString}));
  }
  return {"concat_ws(" + ListSql(parts) + ")", {kString}};
}

// A char or varchar keeps its type.
Value ChangeCase(const Call& call) {
  const std::string pattern = call.name.starts_with('u') ? "upper({0})" : "lower({0})";
  return Expand(
      pattern, {call.As(0, kString)}, call[0].type.length > 0 ? call[0].type : HiveType{kString});
}

Value AsBytes(const Call& call) {
  return call[0].type.kind == kBinary ? call[0]
                                      : Expand("encode({0})", {call.As(0, kString)}, {kBinary});
}

Value Length(const Call& call) {
  if (call.name != "octet_length" && call[0].type.kind != kBinary) {
    return Expand("length({0})", {call.As(0, kString)}, {kInt});
  }
  return Expand("octet_length({0})", {AsBytes(call)}, {kInt});
}

Value Digest(const Call& call) {
  if (call.name == "sha2" && call.Constant(1, kInt).integer != 256) {
    return call.site.Fail("sha2 is supported with 256 bits only", ErrorReason::kNotSupported);
  }
  const std::string name = call.name == "sha2" ? "sha256" : call.name == "sha" ? "sha1" : call.name;
  return Expand(name + "({0})", {AsBytes(call)}, {kString});
}

Value Hex(const Call& call) {
  return Expand(
      "hex({0})", {IsInteger(call[0].type) ? call.As(0, kBigint) : AsBytes(call)}, {kString});
}

Value GetJsonObject(const Call& call) {
  const std::string path = call.Constant(1, kString).text;
  if (!path.starts_with('$') || path.find('*') != std::string::npos) {
    return call.site.Fail("the path must start with $ and have no *", ErrorReason::kNotSupported);
  }
  return Expand("CASE WHEN json_valid({0}) THEN json_extract_string({0}, {1}) END",
                {call.As(0, kString), StringLiteral(path)},
                {kString});
}

}  // namespace

void AddStringFunctions(FunctionTable& table) {
  const HiveType text{kString};
  table.Add("like", {2, 2, Like});
  table.Add("rlike", {kString, kString}, {kBoolean}, "{1} <> '' AND regexp_matches({0}, {1})");
  table.Add("regexp_replace", {3, 3, RegexpReplace});
  table.Add(
      "regexp_extract", {kString, kString, kInt}, text, "regexp_extract({0}, {1}, {2})", {"1"});
  table.Add("split",
            {kString, kString},
            ListType(text),
            "CASE WHEN {1} = '' AND {0} <> '' THEN list_append(string_split({0}, ''), '') "
            "WHEN {1} IS NOT NULL THEN string_split_regex({0}, {1}) END");
  table.Add("concat ||", {1, kAnyNumber, Concatenate});
  table.Add("concat_ws", {2, kAnyNumber, ConcatenateWithSeparator});
  table.Add("upper ucase lower lcase", {1, 1, ChangeCase});
  table.Add("length char_length character_length octet_length", {1, 1, Length});
  table.Add("md5 sha sha1 base64", {1, 1, Digest});
  table.Add("sha2", {2, 2, Digest});
  table.Add("hex", {1, 1, Hex});
  // TRY refuses a volatile argument, but takes the variable that a repeated one becomes.
  table.Add("unhex", {kString}, {kBinary}, "CASE WHEN {0} IS NOT NULL THEN try(unhex({0})) END");
  table.Add("unbase64", {kString}, {kBinary}, "from_base64({0})");
  for (const std::string name : {"trim", "ltrim", "rtrim"}) {
    table.Add(name, {kString, kString}, text, name + "({0}, {1})", {"' '"});
  }
  for (const std::string name : {"lpad", "rpad"}) {
    table.Add(name,
              {kString, kInt, kString},
              text,
              name + "({0}, CASE WHEN {1} >= 0 THEN {1} END, CASE WHEN {2} <> '' THEN {2} END)");
  }
  table.Add("substr substring",
            {kString, kInt, kInt},
            text,
            "substr({0}, CASE WHEN {1} = 0 THEN 1 ELSE {1} END, "
            "CASE WHEN {2} < 0 OR {1} < -length({0}) THEN 0 ELSE {2} END)",
            {"2147483647"});
  table.Add("substring_index",
            {kString, kString, kInt},
            text,
            "CASE WHEN {0} || {1} IS NOT NULL AND {2} IS NOT NULL THEN coalesce(list_aggregate("
            "CASE WHEN {1} = '' THEN NULL WHEN {2} >= 0 THEN string_split({0}, {1})[:{2}] ELSE "
            "string_split({0}, {1})[{2}:] END, "
            "'string_agg', {1}), '') END");
  table.Add("instr", {kString, kString}, {kInt}, "instr({0}, {1})");
  table.Add(
      "locate",
      {kString, kString, kInt},
      {kInt},
      "CASE WHEN {0} || {1} IS NULL THEN NULL WHEN {2} > 0 AND contains(substr({1}, {2}), {0}) "
      "THEN instr(substr({1}, {2}), {0}) + {2} - 1 ELSE 0 END",
      {"1"});
  table.Add("find_in_set",
            {kString, kString},
            {kInt},
            "CASE WHEN {0} || {1} IS NOT NULL THEN coalesce(list_position(string_split({1}, ','), "
            "{0}), 0) END");
  table.Add("replace", {kString, kString, kString}, text, "replace({0}, {1}, {2})");
  table.Add("translate", {kString, kString, kString}, text, "translate({0}, {1}, {2})");
  table.Add("repeat", {kString, kInt}, text, "repeat({0}, {1})");
  table.Add("space", {kInt}, text, "repeat(' ', {0})");
  table.Add("reverse", {kString}, text, "reverse({0})");
  table.Add("ascii", {kString}, {kInt}, "ascii({0})");
  table.Add("levenshtein", {kString, kString}, {kInt}, "levenshtein({0}, {1})");
  table.Add("initcap",
            {kString},
            text,
            "CASE WHEN {0} = '' THEN '' ELSE list_aggregate(list_transform(regexp_extract_all({0}, "
            "'\\S+|\\s+'), lambda w: upper(w[1]) || lower(w[2:])), 'string_agg', '') END");
  table.Add("get_json_object", {2, 2, GetJsonObject});
  const auto uuid = [text](const Call&) { return Expand("uuid()", {}, text); };
  table.Add("uuid", {0, 0, uuid, FunctionKind::kVolatile});
}

}  // namespace skep::sql
