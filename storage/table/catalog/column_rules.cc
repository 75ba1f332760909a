#include "storage/table/catalog/column_rules.h"

#include <algorithm>
#include <string_view>

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include "storage/base/text.h"
#include "storage/format/cast.h"
#include "storage/model/errors.h"
#include "storage/model/hive/field_names.h"
#include "storage/table/rows/row_keys.h"

namespace skep::table {
namespace {

// Null if the column is dropped.
const Column* SuccessorOf(const ChangedColumns& changed, size_t origin) {
  const auto found = std::ranges::find(changed.origins, std::optional(origin));
  return found == changed.origins.end() ? nullptr
                                        : &changed.columns[found - changed.origins.begin()];
}

// Of the comment, string, name or single character that SQL text begins with.
size_t FirstTokenLength(std::string_view text) {
  const auto through = [&](std::string_view end) {
    return std::min(text.find(end, 2), text.size() - end.size()) + end.size();
  };
  if (text.starts_with("--")) return through("\n");
  if (text.starts_with("/*")) return through("*/");
  const char quote = text[0];
  if (quote != '\'' && quote != '"' && quote != '`') {
    const auto in_word = [](char c) { return absl::ascii_isalnum(c) || c == '_'; };
    return std::max<size_t>(1, std::ranges::find_if_not(text, in_word) - text.begin());
  }
  const std::string_view escape = quote == '`' ? "``" : "\\";
  for (size_t at = 1; at < text.size(); ++at) {
    if (text.substr(at).starts_with(escape)) {
      ++at;
    } else if (text[at] == quote) {
      return at + 1;
    }
  }
  return text.size();
}

bool MentionsColumn(std::string_view expression, const std::string& column) {
  const std::string quoted = "`" + absl::StrReplaceAll(column, {{"`", "``"}}) + "`";
  while (!expression.empty()) {
    const std::string_view token = expression.substr(0, FirstTokenLength(expression));
    if (AsciiEqualsIgnoreCase(token, column) || AsciiEqualsIgnoreCase(token, quoted)) return true;
    expression.remove_prefix(token.size());
  }
  return false;
}

}  // namespace

ChangedColumns InferColumnChange(const std::vector<Column>& before,
                                 const std::vector<Column>& after) {
  ChangedColumns change{after};
  for (size_t i = 0; i < after.size(); ++i) {
    std::optional<size_t>& origin = change.origins.emplace_back();
    if (const auto same = std::ranges::find(before, after[i].name, &Column::name);
        same != before.end()) {
      origin = same - before.begin();
    } else if (i < before.size() && std::ranges::count(after, before[i].name, &Column::name) == 0) {
      origin = i;
    }
  }
  return change;
}

absl::Status CannotAlter(const TableName& table, const std::string& why) {
  return MakeError(ErrorReason::kOperationNotAllowed,
                   table.ToString() + " was not changed: " + why,
                   {{"table", table.ToString()}, {"operation", "alter"}});
}

absl::Status CheckColumnTypes(const TableRow& table, const ChangedColumns& changed) {
  std::vector<std::string> fixed = table.schema.bucketing.columns;
  if (const auto sort = RowKeys::SortOrderOf(table.schema.columns, table.properties); sort.ok()) {
    for (const std::string& name : sort->names()) fixed.push_back(name);
  }
  for (size_t i = 0; i < table.schema.columns.size(); ++i) {
    const Column& former = table.schema.columns[i];
    const Column* const next = SuccessorOf(changed, i);
    const bool same =
        next != nullptr && next->name == former.name && SameTypeIgnoreCase(next->type, former.type);
    if (!same && std::ranges::count(fixed, former.name) > 0) {
      return CannotAlter(table.name,
                         "its rows are bucketed or sorted by `" + former.name +
                             "`, so the name and type of that column are fixed");
    }
    if (next == nullptr || format::HoldsAllValues(former.type, next->type)) continue;
    return CannotAlter(
        table.name,
        fmt::format("`{}` is {}, and {} may not hold all its values; choose {}",
                    next->name,
                    former.type.ToString(),
                    next->type.ToString(),
                    next->type.length > 0 && former.type.length == 0 ? "string" : "a wider type"));
  }
  return absl::OkStatus();
}

absl::Status CheckConstrainedColumns(const TableRow& table, const ChangedColumns& changed) {
  for (size_t i = 0; i < table.schema.columns.size(); ++i) {
    const std::string& name = table.schema.columns[i].name;
    const Column* const next = SuccessorOf(changed, i);
    if (next != nullptr && next->name == name) continue;
    for (const TableConstraint& constraint : table.constraints) {
      const bool needs_it = (next == nullptr && std::ranges::count(constraint.columns, name) > 0) ||
                            (constraint.kind == TableConstraint::Kind::kCheck &&
                             MentionsColumn(constraint.expression, name));
      if (!constraint.enabled || !needs_it) continue;
      return CannotAlter(
          table.name,
          fmt::format(
              "the constraint {} names `{}`; drop that constraint first", constraint.name, name));
    }
  }
  return absl::OkStatus();
}

}  // namespace skep::table
