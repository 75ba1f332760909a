// The functions that take a regular expression, and LIKE.

#include <map>
#include <vector>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/sql/kernels/java_regex.h"
#include "client/sql/kernels/kernels.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/base/utf8.h"
#include "storage/format/json_text.h"
#include "storage/format/value_text.h"

namespace skep::sql::kernels {
namespace {

using Parts = std::vector<std::string_view>;

const char* NextCharacter(const char* text) {
  while (IsContinuationByte(text[1])) ++text;
  return text + 1;
}

absl::StatusOr<std::shared_ptr<JavaRegex>> Search(std::string_view text,
                                                  const std::string& pattern) {
  SKEP_ASSIGN_OR_RETURN(std::shared_ptr<JavaRegex> regex, JavaRegex::Get(pattern));
  regex->Start(text);
  return regex;
}

Computed TextOrError(absl::StatusOr<std::string> text, Scalar* result) {
  return text.ok() ? Text(*std::move(text), result) : Error(MessageOf(text.status()), result);
}

// Takes "1" or "{name}", which follows a dollar. It takes as many digits as make a group's number.
std::optional<size_t> TakeGroup(const JavaRegex& regex, std::string_view& rest) {
  if (const size_t end = rest.find('}'); rest.starts_with('{') && end != std::string_view::npos) {
    const std::string name(rest.substr(1, end - 1));
    rest.remove_prefix(end + 1);
    return regex.GroupNamed(name);
  }
  std::optional<size_t> group;
  for (; !rest.empty() && absl::ascii_isdigit(rest[0]); rest.remove_prefix(1)) {
    const size_t longer = group.value_or(0) * 10 + rest[0] - '0';
    if (longer > regex.groups()) break;
    group = longer;
  }
  return group;
}

absl::Status AppendReplacement(const JavaRegex& regex,
                               std::string_view replacement,
                               std::string* out) {
  for (std::string_view rest = replacement; !rest.empty();) {
    const char next = rest[0];
    rest.remove_prefix(1);
    if (next != '\\' && next != '$') {
      *out += next;
    } else if (next == '\\' && !rest.empty()) {
      *out += rest[0];
      rest.remove_prefix(1);
    } else if (const std::optional<size_t> group = TakeGroup(regex, rest)) {
      *out += regex.Group(*group).value_or("");
    } else {
      return absl::InvalidArgumentError(
          "in the replacement " + format::QuotedValue(replacement) +
          ", $ must name a group and a backslash precede a character");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> ReplaceAll(std::string_view text,
                                       const std::string& pattern,
                                       std::string_view replacement) {
  SKEP_ASSIGN_OR_RETURN(const auto regex, Search(text, pattern));
  std::string replaced;
  for (size_t copied = 0; true;) {
    SKEP_ASSIGN_OR_RETURN(const bool found, regex->Next());
    if (!found) return replaced.append(text.substr(copied));
    const std::string_view match = *regex->Group(0);
    const size_t start = match.data() - text.data();
    replaced += text.substr(copied, start - copied);
    SKEP_RETURN_IF_ERROR(AppendReplacement(*regex, replacement, &replaced));
    copied = start + match.size();
  }
}

// An empty match at the start makes no part.
absl::StatusOr<Parts> SplitAtMatches(std::string_view text,
                                     const std::string& pattern,
                                     size_t most = SIZE_MAX) {
  SKEP_ASSIGN_OR_RETURN(const auto regex, Search(text, pattern));
  Parts parts;
  size_t taken = 0;
  while (parts.size() + 1 < most) {
    SKEP_ASSIGN_OR_RETURN(const bool found, regex->Next());
    if (!found) break;
    const std::string_view match = *regex->Group(0);
    const size_t start = match.data() - text.data();
    if (start + match.size() > 0) parts.push_back(text.substr(taken, start - taken));
    taken = start + match.size();
  }
  parts.push_back(text.substr(taken));
  return parts;
}

absl::StatusOr<std::string> MapAsJson(Arguments arguments) {
  SKEP_ASSIGN_OR_RETURN(Parts pairs, SplitAtMatches(arguments[0].text, arguments[1].text));
  while (!arguments[0].text.empty() && !pairs.empty() && pairs.back().empty()) pairs.pop_back();
  std::vector<std::string> members;
  std::map<std::string_view, size_t> places;
  for (const std::string_view pair : pairs) {
    SKEP_ASSIGN_OR_RETURN(const Parts sides, SplitAtMatches(pair, arguments[2].text, 2));
    std::string member;
    format::AppendJsonString(sides[0], &member);
    member += sides.size() == 1 ? ":null" : ":";
    if (sides.size() > 1) format::AppendJsonString(sides[1], &member);
    const auto [place, is_new] = places.emplace(sides[0], members.size());
    (is_new ? members.emplace_back() : members[place->second]) = std::move(member);
  }
  return "{" + JoinText(members, ",") + "}";
}

}  // namespace

// After a mismatch only the last % takes more text, since it can take whatever an earlier one
// could.
Computed Like(Arguments arguments, Scalar* result) {
  // Both strings end with a zero byte, so looking one byte ahead is safe.
  const char* text = arguments[0].text.c_str();
  const char* pattern = arguments[1].text.c_str();
  const char* const text_end = text + arguments[0].text.size();
  const char* const pattern_end = pattern + arguments[1].text.size();
  const char* text_after_percent = nullptr;
  const char* pattern_after_percent = nullptr;
  for (int64_t steps = 100'000'000 + 100 * (text_end - text); text < text_end; --steps) {
    if (steps == 0) return Error("LIKE needs too many steps; shorten its pattern", result);
    // In Hive a backslash escapes only % and _.
    const int escape = *pattern == '\\' && (pattern[1] == '%' || pattern[1] == '_') ? 1 : 0;
    if (*pattern == '%') {
      pattern_after_percent = ++pattern;
      text_after_percent = text;
      if (pattern == pattern_end) break;
    } else if (pattern < pattern_end && (*pattern == '_' || pattern[escape] == *text)) {
      text = *pattern == '_' ? NextCharacter(text) : text + 1;
      pattern += 1 + escape;
    } else if (pattern_after_percent != nullptr) {
      text = text_after_percent = NextCharacter(text_after_percent);
      pattern = pattern_after_percent;
    } else {
      return Integer(0, result);
    }
  }
  while (*pattern == '%') ++pattern;
  return Integer(pattern == pattern_end ? 1 : 0, result);
}

Computed Rlike(Arguments arguments, Scalar* result) {
  if (arguments[1].text.empty()) return Integer(0, result);
  const auto regex = Search(arguments[0].text, arguments[1].text);
  const absl::StatusOr<bool> found = regex.ok() ? (*regex)->Next() : regex.status();
  return found.ok() ? Integer(*found ? 1 : 0, result) : Error(MessageOf(found.status()), result);
}

Computed RegexpExtract(Arguments arguments, Scalar* result) {
  const auto regex = Search(arguments[0].text, arguments[1].text);
  const absl::StatusOr<bool> found = regex.ok() ? (*regex)->Next() : regex.status();
  if (!found.ok()) return Error(MessageOf(found.status()), result);
  if (!*found) return Text("", result);
  const Int128 number = arguments[2].integer;
  if (number < 0 || number > (*regex)->groups()) {
    return Error(fmt::format("{} has no group {}; 0 is the whole match",
                             format::QuotedValue(arguments[1].text),
                             number),
                 result);
  }
  const std::optional<std::string_view> group = (*regex)->Group(static_cast<size_t>(number));
  return group ? Text(std::string(*group), result) : Computed::kNull;
}

Computed RegexpReplace(Arguments arguments, Scalar* result) {
  return TextOrError(ReplaceAll(arguments[0].text, arguments[1].text, arguments[2].text), result);
}

Computed Split(Arguments arguments, Scalar* result) {
  const absl::StatusOr<Parts> parts = SplitAtMatches(arguments[0].text, arguments[1].text);
  if (!parts.ok()) return Error(MessageOf(parts.status()), result);
  std::string json;
  for (const std::string_view part : *parts) {
    json += json.empty() ? '[' : ',';
    format::AppendJsonString(part, &json);
  }
  return Text(json + ']', result);
}

Computed StrToMap(Arguments arguments, Scalar* result) {
  return TextOrError(MapAsJson(arguments), result);
}

}  // namespace skep::sql::kernels
