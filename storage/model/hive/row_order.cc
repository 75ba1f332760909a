#include "storage/model/hive/row_order.h"

#include <string>

#include <absl/strings/ascii.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"
#include "storage/model/table.h"

namespace skep {
namespace {

// Takes a word, a name with its backquotes, or one other character. Empty at the end.
std::string_view TakeOrderToken(std::string_view& text) {
  while (!text.empty() && absl::ascii_isspace(text[0])) text.remove_prefix(1);
  size_t length = 0;
  if (text.starts_with('`')) {
    length = text.find('`', 1) + 1;
  } else {
    while (length < text.size() && (absl::ascii_isalnum(text[length]) || text[length] == '_'))
      ++length;
  }
  const std::string_view token = text.substr(0, std::max<size_t>(length, 1));
  text.remove_prefix(token.size());
  return token;
}

bool TryOrderWords(std::string_view& text, std::string_view words) {
  std::string_view rest = text;
  while (!words.empty()) {
    if (!AsciiEqualsIgnoreCase(TakeOrderToken(rest), TakeOrderToken(words))) return false;
  }
  text = rest;
  return true;
}

absl::Status BadOrder(const std::string& problem) {
  return MakeError(ErrorReason::kInvalidRequest, "ORDER BY: " + problem, {{"field", "order_by"}});
}

}  // namespace

absl::StatusOr<RowOrder> ParseRowOrder(std::string_view text, const std::vector<Column>& columns) {
  constexpr size_t kMaxInterleaved = 15;
  std::vector<SortColumn> order;
  TryOrderWords(text, "ORDER BY");
  const bool interleaved = TryOrderWords(text, "zorder (");
  do {
    std::string_view name = TakeOrderToken(text);
    if (name.size() > 1 && name.starts_with('`')) name = name.substr(1, name.size() - 2);
    const Column* const column = FindColumn(columns, AsciiLower(name));
    if (name == ")" || (AsciiEqualsIgnoreCase(name, "zorder") && TryOrderWords(text, "(")))
      return BadOrder("zorder must enclose the whole list of columns, as in \"zorder(a, b)\"");
    if (column == nullptr) {
      return BadOrder("`" + Printable(name) +
                      "` is not a data column of the table; leave out expressions and partition "
                      "columns");
    }
    if (!column->type.children.empty())
      return BadOrder("`" + column->name + "` has a nested type; choose a primitive column");
    const bool descending = !TryOrderWords(text, "ASC") && TryOrderWords(text, "DESC");
    const bool nulls_first =
        TryOrderWords(text, "NULLS FIRST") || (!TryOrderWords(text, "NULLS LAST") && descending);
    order.push_back({*column, descending, nulls_first});
  } while (TryOrderWords(text, ","));
  if (interleaved && !TryOrderWords(text, ")"))
    return BadOrder("zorder takes a list of columns, as in \"zorder(a, b)\"");
  if (interleaved && order.size() > kMaxInterleaved)
    return BadOrder("zorder takes at most 15 columns; name those that queries filter by most");
  const std::string_view rest = TakeOrderToken(text);
  if (rest.empty()) return RowOrder{order, interleaved && order.size() > 1};
  return BadOrder("unexpected \"" + Printable(rest) +
                  "\"; list columns, as in \"a, b DESC\" or \"zorder(a, b)\"");
}

}  // namespace skep
