// Functions of strings.

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/sql/kernels/kernels.h"
#include "client/sql/translate/casts.h"
#include "client/sql/translate/functions.h"
#include "client/sql/translate/single_evaluation.h"
#include "storage/format/value_text.h"

namespace skep::sql {
namespace {

using enum TypeKind;

// Of char and varchar values, it is one that holds them all.
Value Concatenate(const Call& call) {
  constexpr int32_t kMaxChar = 255;
  constexpr int32_t kMaxVarchar = 65'535;
  const auto all_are = [&](TypeKind kind) {
    return std::ranges::all_of(call.arguments, [=](const Value& v) { return v.type.kind == kind; });
  };
  const TypeKind kind = all_are(kBinary) ? kBinary : kString;
  std::vector<std::string> parts;
  for (size_t i = 0; i < call.size(); ++i) parts.push_back(call.As(i, kind).sql);
  const bool bounded =
      std::ranges::all_of(call.arguments, [](const Value& v) { return v.type.length > 0; });
  int64_t length = 0;
  for (const Value& part : call.arguments) length += part.type.length;
  const bool is_char = all_are(kChar);
  HiveType type{kind};
  if (bounded && length <= (is_char ? kMaxChar : kMaxVarchar))
    type = {is_char ? kChar : kVarchar, static_cast<int32_t>(length)};
  return {"(" + JoinInGroups(std::move(parts), " || ", "(", ")") + ")", type};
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

// DuckDB maps each letter to one letter. Java also has those that become several, and a final
// sigma.
constexpr std::string_view kWithFinalSigma =
    R"(regexp_replace({0}, '(\pL\pM*)Σ(\PL|$)', '\1ς\2', 'g'))";

std::string UpperPattern() {
  constexpr std::pair<const char*, const char*> kExpansions[] = {{"ß", "SS"},
                                                                 {"ﬀ", "FF"},
                                                                 {"ﬁ", "FI"},
                                                                 {"ﬂ", "FL"},
                                                                 {"ﬃ", "FFI"},
                                                                 {"ﬄ", "FFL"},
                                                                 {"ﬅ", "ST"},
                                                                 {"ﬆ", "ST"},
                                                                 {"ŉ", "\u02bcN"},
                                                                 {"ǰ", "J\u030c"},
                                                                 {"\u0390", "Ι\u0308\u0301"},
                                                                 {"\u03b0", "Υ\u0308\u0301"},
                                                                 {"և", "ԵՒ"}};
  std::string expanded = "{0}";
  for (const auto& [letter, letters] : kExpansions)
    expanded = fmt::format("replace({}, '{}', '{}')", expanded, letter, letters);
  return "CASE WHEN regexp_matches({0}, '[ẖ-ẚὐὒὔὖᾀ-ᾯᾲ-ᾷᾼῂ-ῇῌῒ-ῗῢ-ῤῦῧῲ-ῷῼﬓ-ﬗ]') THEN error('upper "
         "does not "
         "support a letter of ' || {0} || '; replace it first') ELSE upper(" +
         expanded + ") END";
}

// A char or varchar keeps its type.
Value ChangeCase(const Call& call) {
  const bool upper = call.name.starts_with('u');
  const std::string pattern = fmt::format(
      "CASE WHEN strlen({{0}}) = length({{0}}) THEN {}({{0}}) ELSE {} END",
      upper ? "upper" : "lower",
      upper ? UpperPattern() : fmt::format("lower(replace({}, 'İ', 'i\u0307'))", kWithFinalSigma));
  return Expand(
      pattern, {call.As(0, kString)}, call[0].type.length > 0 ? call[0].type : HiveType{kString});
}

Value Length(const Call& call) {
  if (call.name != "octet_length" && call[0].type.kind != kBinary) {
    return Expand("length({0})", {call.As(0, kString)}, {kInt});
  }
  return Expand("octet_length({0})", {call.As(0, kBinary)}, {kInt});
}

Value Element(const Call& call) {
  std::vector<Value> strings;
  for (size_t i = 1; i < call.size(); ++i) strings.push_back(call.As(i, kString));
  return Expand("list_extract({0}, CASE WHEN {1} > 0 THEN {1} END)",
                {ArrayOf(call.site, strings), call.As(0, kInt)},
                {kString});
}

// Arguments of different types are compared as strings.
Value FieldNumber(const Call& call) {
  const bool alike =
      std::ranges::all_of(call.arguments, [&](const Value& v) { return v.type == call[0].type; });
  std::vector<Value> all = call.arguments;
  for (size_t i = 0; i < call.size() && !alike; ++i) all[i] = call.As(i, kString);
  return Expand("CASE WHEN {0} IS NULL THEN 0 ELSE coalesce(list_position({1}, {0}), 0) END",
                {all[0], ArrayOf(call.site, {all.begin() + 1, all.end()})},
                {kInt});
}

// Spares an ASCII text the regular expressions of `pattern`. `change` gets each of its characters,
// and the one before.
Value ChangeCharacters(const Site& site,
                       const std::string& label,
                       const Value& text,
                       char (*change)(char, char),
                       const std::string& pattern) {
  const auto kernel = [change](kernels::Arguments arguments, Scalar* result) {
    result->text = arguments[0].text;
    for (char before = ' '; char& one : result->text)
      before = std::exchange(one, change(one, before));
    return Computed::kValue;
  };
  const std::string ascii = site.engine.DefineFunction(label, {{kString}}, {kString}, kernel);
  return Expand(
      "CASE WHEN strlen({0}) = length({0}) THEN " + ascii + "({0}) ELSE " + pattern + " END",
      {text},
      {kString});
}

Value Capitalize(const Call& call) {
  const auto change = [](char one, char before) {
    return absl::ascii_isspace(before) && before != '\v' ? absl::ascii_toupper(one)
                                                         : absl::ascii_tolower(one);
  };
  return ChangeCharacters(
      call.site,
      call.name,
      call.As(0, kString),
      change,
      "list_aggregate(list_transform(regexp_extract_all(" + std::string(kWithFinalSigma) +
          ", '\\S+|\\s+'), lambda w: translate(upper(w[1]), 'ẞǄǇǊǱ', 'ßǅǈǋǲ') || "
          "lower(replace(w[2:], 'İ', 'i\u0307'))), 'string_agg', '')");
}

// Capitals become X, small letters x and digits n, in all or a part of the text.
Value Mask(const Call& call) {
  if (!format::IsCharacterType(call[0].type)) return call.WrongType(0, "a string");
  if (call.name == "mask_hash") return call.Other("sha2", {call[0], IntegerLiteral(256)});
  const Int128 count = call.size() > 1 ? std::max<Int128>(0, call.Constant(1, kInt).integer) : 4;
  const auto change = [](char one, char) {
    return absl::ascii_isupper(one)   ? 'X'
           : absl::ascii_islower(one) ? 'x'
           : absl::ascii_isdigit(one) ? 'n'
                                      : one;
  };
  const auto masked = [&](const std::string& text) {
    return ChangeCharacters(call.site,
                            "mask",
                            {text, {kString}},
                            change,
                            "regexp_replace(regexp_replace(regexp_replace({0}, "
                            R"('\p{Lu}', 'X', 'g'), '\p{Ll}', 'x', 'g'), '\p{Nd}', 'n', 'g'))")
        .sql;
  };
  return EvaluateOnce({call.As(0, kString)}, 1, [&](const std::vector<Value>& text) -> Value {
    const std::string& all = text[0].sql;
    if (call.name == "mask") return {masked(all), {kString}};
    const bool first = call.name.ends_with("first_n");
    const std::string split =
        first ? fmt::format("{}", count) : fmt::format("greatest(0, length({}) - {})", all, count);
    const std::string head = fmt::format("substr({}, 1, {})", all, split);
    const std::string tail = fmt::format("substr({}, {} + 1)", all, split);
    const bool masks_head = first != call.name.starts_with("mask_show");
    return {fmt::format(
                "({} || {})", masks_head ? masked(head) : head, masks_head ? tail : masked(tail)),
            {kString}};
  });
}

}  // namespace

void AddStringFunctions(FunctionTable& table) {
  const HiveType text{kString};
  table.Add("concat ||", {1, kAnyNumber, Concatenate});
  table.Add("concat_ws", {2, kAnyNumber, ConcatenateWithSeparator});
  table.Add("upper ucase lower lcase", {1, 1, ChangeCase});
  table.Add("length char_length character_length octet_length", {1, 1, Length});
  for (const std::string name : {"trim", "ltrim", "rtrim"}) {
    table.Add(name, {kString, kString}, text, name + "({0}, {1})", {"' '"});
  }
  for (const std::string name : {"lpad", "rpad"}) {
    table.Add(name,
              {kString, kInt, kString},
              text,
              name + "({0}, CASE WHEN {1} >= 0 THEN {1} END, CASE WHEN {2} <> '' THEN {2} END)");
  }
  table.Add("substr substring mid",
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
  table.Add("instr",
            {kString, kString},
            {kInt},
            "CASE WHEN {0} || {1} = '' THEN 0 ELSE instr({0}, {1}) END");
  table.Add(
      "locate position",
      {kString, kString, kInt},
      {kInt},
      "CASE WHEN {0} || {1} IS NULL THEN NULL WHEN {2} BETWEEN 1 AND length({1}) + 1 AND "
      "contains(substr({1}, {2}), {0}) "
      "THEN instr(substr({1}, {2}), {0}) + CASE WHEN {0} = '' THEN 0 ELSE {2} - 1 END ELSE 0 END",
      {"1"});
  table.Add("find_in_set",
            {kString, kString},
            {kInt},
            "CASE WHEN {0} || {1} IS NOT NULL THEN coalesce(list_position(string_split({1}, ','), "
            "{0}), 0) END");
  table.Add("replace",
            {kString, kString, kString},
            text,
            "CASE WHEN {1} = '' THEN {2} || CASE WHEN {0} = '' THEN '' ELSE "
            "list_aggregate(list_transform(string_split({0}, ''), "
            "lambda c: c || {2}), 'string_agg', '') END ELSE replace({0}, {1}, {2}) END");
  table.Add("translate", {kString, kString, kString}, text, "translate({0}, {1}, {2})");
  table.Add("repeat", {kString, kInt}, text, "repeat({0}, {1})");
  table.Add("space", {kInt}, text, "repeat(' ', {0})");
  table.Add("reverse",
            {kString},
            text,
            "CASE WHEN strlen({0}) = length({0}) THEN reverse({0}) ELSE "
            "array_to_string(list_reverse(string_split({0}, '')), '') END");
  table.AddKernel("ascii", {kString}, kInt, [](kernels::Arguments text, Scalar* result) {
    return kernels::Integer(static_cast<int8_t>(text[0].text.c_str()[0]), result);
  });
  table.AddKernel("levenshtein", {kString, kString}, kInt, kernels::Levenshtein);
  table.Add("initcap", {1, 1, Capitalize});
  table.Add("elt", {2, kAnyNumber, Element});
  table.Add("field", {2, kAnyNumber, FieldNumber});
  table.Add("quote", {kString}, text, R"('''' || replace({0}, '''', '\''') || '''')");
  table.Add("mask mask_hash", {1, 1, Mask});
  table.Add("mask_first_n mask_last_n mask_show_first_n mask_show_last_n", {1, 2, Mask});
  const auto uuid = [text](const Call&) { return Expand("uuid()", {}, text); };
  table.Add("uuid", {0, 0, uuid, FunctionKind::kVolatile});
}

}  // namespace skep::sql
