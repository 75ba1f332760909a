// get_json_object and json_tuple.

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>
#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/sql/kernels/json_scanner.h"
#include "client/sql/kernels/kernels.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"
#include "storage/format/json_text.h"
#include "storage/format/text/json_value.h"
#include "storage/format/value_text.h"
#include "storage/model/hive/hive_value.h"

namespace skep::sql::kernels {
namespace {

// In strings, Hive allows control characters, and a backslash before any character.
std::string StrictJson(std::string_view lenient) {
  std::string strict;
  bool quoted = false;
  for (size_t i = 0; i < lenient.size(); ++i) {
    if (quoted && lenient[i] == '\\' && i + 1 < lenient.size()) {
      if (std::string_view(R"("\/bfnrtu)").find(lenient[++i]) != std::string_view::npos)
        strict += '\\';
    } else if (lenient[i] == '"') {
      quoted = !quoted;
    }
    const auto byte = static_cast<unsigned char>(lenient[i]);
    strict += quoted && byte < ' ' ? fmt::format("\\u{:04x}", byte) : std::string(1, lenient[i]);
  }
  return strict;
}

// Values are parts of the document, and empty if there is none.
bool HasEscape(std::string_view value) { return std::ranges::find(value, '\\') != value.end(); }
std::string_view Unquoted(std::string_view string) { return string.substr(1, string.size() - 2); }

std::string TextOfString(std::string_view string) {
  if (!HasEscape(string)) return std::string(Unquoted(string));
  return format::ParseJsonPrefix(StrictJson(string)).value_or(format::JsonValue()).text;
}

bool IsNull(std::string_view value) { return value.empty() || value[0] == 'n'; }

// A value of the document, or a list of some.
struct Selection {
  std::string_view value = {};
  std::vector<std::string_view> list = {};
};

// The last of equal keys counts.
std::string_view MemberOf(std::string_view object, std::string_view key) {
  std::string_view found;
  const auto visit = [&](std::string_view name, std::string_view value) {
    if (name.size() >= key.size() + 2 &&
        (HasEscape(name) ? TextOfString(name) == key : Unquoted(name) == key))
      found = value;
  };
  const bool valid = object.starts_with('{') && !JsonScanner(object).TakeNested(visit).empty();
  return valid && !IsNull(found) ? found : std::string_view();
}

// Empty unless it is a list or an array.
std::vector<std::string_view> ElementsOf(Selection selection) {
  const auto add = [&](std::string_view, std::string_view value) {
    selection.list.push_back(value);
  };
  if (selection.value.starts_with('[') && JsonScanner(selection.value).TakeNested(add).empty())
    return {};
  return std::move(selection.list);
}

// Of an array, it takes the member of each element.
Selection SelectKey(const Selection& from, std::string_view key) {
  if (from.value.starts_with('{')) return {MemberOf(from.value, key)};
  Selection members;
  for (const std::string_view element : ElementsOf(from)) {
    const std::string_view member = MemberOf(element, key);
    if (!member.empty() && member[0] != '[') members.list.push_back(member);
    std::ranges::copy(ElementsOf({member}), std::back_inserter(members.list));
  }
  return members;
}

// What is between two dots of a path.
struct Step {
  std::optional<std::string> key;  // nullopt for the indexes of an array that is the document
  std::vector<std::optional<int64_t>> indexes = {};  // nullopt for [*]
};

Selection SelectIndexes(Selection from, const Step& step) {
  std::vector<Selection> current = {std::move(from)};
  for (const std::optional<int64_t>& index : step.indexes) {
    for (Selection& one : std::exchange(current, {})) {
      const std::vector<std::string_view> elements = ElementsOf(std::move(one));
      for (int64_t i = 0; i < std::ssize(elements); ++i) {
        if (index.value_or(i) == i) current.push_back({elements[i]});
      }
    }
  }
  if (current.size() == 1) return current[0];
  return {.list = Transformed(current, &Selection::value)};
}

// Takes each [n] and [*] of a step, and ignores the rest.
std::vector<Step> ParsePath(std::string_view path) {
  const auto in_key = [](char c) {
    return absl::ascii_isalnum(c) || absl::ascii_isspace(c) || c == '_' || c == '-' || c == ':';
  };
  std::vector<Step> steps;
  for (const std::string_view text : SplitText(path.substr(path.starts_with("$.") ? 2 : 1), '.')) {
    Step& step = steps.emplace_back();
    if (steps.size() > 1 || !text.starts_with('['))
      step.key.emplace(text.begin(), std::ranges::find_if_not(text, in_key));
    for (size_t open = 0; (open = text.find('[', open)) != std::string_view::npos;) {
      const size_t close = text.find(']', ++open);
      if (close == std::string_view::npos) break;
      const std::string_view index = text.substr(open, close - open);
      if (index == "*") step.indexes.emplace_back();
      if (!index.empty() && std::ranges::all_of(index, absl::ascii_isdigit))
        step.indexes.emplace_back(ParseInt64(index).value_or(-1));
    }
  }
  return steps;
}

// A number with a fraction or an exponent is a double.
std::string NumberAsJava(std::string_view number) {
  const auto is_of_double = [](char c) { return c == '.' || c > '9'; };
  if (std::ranges::none_of(number, is_of_double)) return number == "-0" ? "0" : std::string(number);
  std::string text;
  format::AppendFloatingText(ParseFloatingValue<double>(number, Strictness::kAsHive).value_or(0),
                             &text);
  return text;
}

// Without blanks, and with each key once: at its first place, and with its last value.
void AppendCompact(std::string_view value, std::string& out) {
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '\\'; };
  if (value[0] == '"' && std::ranges::all_of(value, is_plain)) {
    out += value;
    return;
  }
  if (value[0] == '"') return format::AppendJsonString(TextOfString(value), &out);
  if (value[0] != '{' && value[0] != '[') {
    out += value[0] > '9' ? std::string(value) : NumberAsJava(value);
    return;
  }
  absl::InlinedVector<std::pair<std::string_view, std::string_view>, 8> children;
  absl::flat_hash_map<std::string, size_t> places;
  JsonScanner(value).TakeNested([&](std::string_view key, std::string_view child) {
    const size_t place = key.empty()
                             ? children.size()
                             : places.emplace(TextOfString(key), children.size()).first->second;
    (place < children.size() ? children[place] : children.emplace_back()) = {key, child};
  });
  out += value.front();
  for (const auto& [key, child] : children) {
    if (&key != &children.front().first) out += ',';
    if (!key.empty()) AppendCompact(key, out);
    if (!key.empty()) out += ':';
    AppendCompact(child, out);
  }
  out += value.back();
}

Computed Render(const Selection& selection, Scalar* result) {
  const std::string_view value = selection.value;
  if (selection.list.empty() && IsNull(value)) return Computed::kNull;
  if (value.starts_with('"')) return Text(TextOfString(value), result);
  std::string& text = result->text;
  text.clear();
  for (const std::string_view element : selection.list) {
    text += text.empty() ? '[' : ',';
    AppendCompact(element, text);
  }
  value.empty() ? text.push_back(']') : AppendCompact(value, text);
  return Computed::kValue;
}

std::string_view DocumentOf(const Scalar& text) {
  return TrimBlanks(WithoutByteOrderMark(text.text));
}

}  // namespace

// The first step goes through the whole document, and so checks it.
Computed GetJsonObject(Arguments arguments, Scalar* result) {
  const std::string& path = arguments[1].text;
  Selection selection{DocumentOf(arguments[0])};
  if (selection.value.empty()) return Computed::kNull;
  if (path == "$")
    return Render({JsonScanner(selection.value).TakeNested([](auto, auto) {})}, result);
  if (!path.starts_with("$.") && !path.starts_with("$[")) return Computed::kNull;
  thread_local std::pair<std::string, std::vector<Step>> last;
  if (last.first != path) last = {path, ParsePath(path)};
  const Step& first = last.second.front();
  if (selection.value[0] != (first.key ? '{' : '[')) return Computed::kNull;
  if (!first.key && first.indexes.empty())
    selection.value = JsonScanner(selection.value).TakeNested([](auto, auto) {});
  for (const Step& step : last.second) {
    if (step.key) selection = step.key->empty() ? Selection() : SelectKey(selection, *step.key);
    if (!step.indexes.empty()) selection = SelectIndexes(std::move(selection), step);
  }
  return Render(selection, result);
}

Computed JsonMember(Arguments arguments, Scalar* result) {
  return Render({MemberOf(DocumentOf(arguments[0]), arguments[1].text)}, result);
}

}  // namespace skep::sql::kernels
