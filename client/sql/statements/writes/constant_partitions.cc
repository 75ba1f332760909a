#include "client/sql/statements/writes/constant_partitions.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "client/table/row_locks.h"
#include "storage/base/text.h"
#include "storage/base/transformed.h"

namespace skep::sql {
namespace {

using ExpressionKind = Expression::Kind;

bool HasSubquery(const Expression& value) {
  return value.query != nullptr || std::ranges::any_of(value.arguments, HasSubquery);
}

// Appends a text that equal expressions share. False if it is no constant.
bool DescribeConstant(const Expression& value, std::string& text) {
  if (value.kind == ExpressionKind::kName || value.kind == ExpressionKind::kStar ||
      value.query != nullptr)
    return false;
  text += fmt::format("{} {} {}:{}",
                      static_cast<int>(value.kind),
                      value.arguments.size(),
                      value.text.size(),
                      value.text);
  return std::ranges::all_of(value.arguments,
                             [&](const Expression& one) { return DescribeConstant(one, text); });
}

// The PARTITION clause that names the partition of `row` in full.
std::optional<std::vector<PartitionTerm>> TermsOf(const Insert& insert,
                                                  const std::vector<Column>& keys,
                                                  const std::vector<Expression>& row) {
  std::vector<PartitionTerm> terms = insert.partition;
  std::erase_if(terms, [](const PartitionTerm& term) { return term.comparison.empty(); });
  auto unnamed = row.rbegin();  // without a list of columns, their values come last
  for (auto key = keys.rbegin(); key != keys.rend(); ++key) {
    const auto is_key = [&](const Expression& name) {
      return AsciiEqualsIgnoreCase(name.text, key->name);
    };
    if (std::ranges::any_of(terms, is_key, &PartitionTerm::column)) continue;
    const auto named = std::ranges::find_if(insert.columns, is_key);
    const size_t index = named - insert.columns.begin();
    const bool is_named = named != insert.columns.end();
    if (is_named ? index >= row.size() : unnamed == row.rend()) return std::nullopt;
    Expression value = is_named ? row[index] : *unnamed++;
    if (value.kind == ExpressionKind::kNull)
      value = {.kind = ExpressionKind::kLiteral,
               .text = std::string(kDefaultPartitionValue),
               .type = {TypeKind::kString}};
    terms.push_back({{.kind = ExpressionKind::kName, .text = key->name}, "=", std::move(value)});
  }
  return terms;
}

}  // namespace

bool HasOnlyConstants(const Query& query) {
  return query.kind == Query::Kind::kValues &&
         std::ranges::none_of(
             query.rows, [](const auto& row) { return std::ranges::any_of(row, HasSubquery); });
}

std::optional<std::vector<std::string>> ConstantPartitionsOf(const Context& context,
                                                             const Insert& insert,
                                                             const client::TableInfo& table) {
  const Query& query = insert.query;
  const std::vector<std::vector<Expression>> selected = {
      Transformed(query.items, &SelectItem::value)};
  std::set<std::string> seen;
  std::set<std::string> names;
  for (const auto& row : query.kind == Query::Kind::kValues ? query.rows : selected) {
    const auto terms = TermsOf(insert, table.schema.partition_columns, row);
    std::string text;
    const auto describe = [&](const PartitionTerm& term) {
      return DescribeConstant(term.value, text);
    };
    if (!terms || !std::ranges::all_of(*terms, describe)) return std::nullopt;
    if (!seen.insert(std::move(text)).second) continue;
    const std::optional<std::string> name =
        context.NamePartition(table, *terms).value_or(std::nullopt);
    if (!name || seen.size() > client::kMaxPartitionLocks) return std::nullopt;
    names.insert(*name);
  }
  return std::vector(names.begin(), names.end());
}

}  // namespace skep::sql
