#include <optional>
#include <utility>

#include <fmt/format.h>

#include "server/thrift/filter/condition.h"
#include "server/thrift/filter/expression.h"
#include "server/thrift/filter/filter.h"
#include "server/thrift/filter/syntax.h"
#include "storage/base/status_macros.h"
#include "storage/model/names.h"

namespace skep::thrift {
namespace filter {
namespace {

absl::StatusOr<Condition> BindPartitionLeaf(const Syntax& leaf,
                                            const std::vector<Column>& columns) {
  std::optional<Operand> operand = FindOperand(leaf.key.text, columns);
  if (!operand) return FilterError(leaf.key, "not a partition column");
  // Hive's metastore compares the stored text, in which the default partition is just a name, for
  // all text columns, and for any column if the filter has that name.
  const Operand stored = {.column = operand->column, .default_is_null = false};
  const std::string_view value = leaf.value.text;
  if (leaf.kind == Syntax::Kind::kLike) return Like(stored, Pattern::ForPartitions(value));
  const bool text = IsTextType(operand->type);
  if (text) operand->default_is_null = false;
  if (value == kDefaultPartitionValue) operand = stored;

  // Hive refuses `text_column > 5`, which could compare either text or numbers.
  const bool number = leaf.value.kind == Token::Kind::kInteger;
  std::optional<SortKey> key = text && number ? std::nullopt : SortKeyOf(*operand, value);
  if (key) return Compare(*operand, leaf.comparison, *std::move(key));
  // It also compares a date as text with what is not one: `day >= "2024-03"`.
  if (IsTimeType(operand->type) && !number)
    return Compare(stored, leaf.comparison, *SortKeyOf(stored, value));
  const Column& column = columns[operand->column];
  return FilterError(
      leaf.value,
      fmt::format(
          "not a value of column {}, whose type is {}", column.name, column.type.ToString()));
}

absl::StatusOr<Condition> BindPartitionCondition(const Syntax& syntax,
                                                 const std::vector<Column>& columns) {
  if (syntax.kind == Syntax::Kind::kCompare || syntax.kind == Syntax::Kind::kLike)
    return BindPartitionLeaf(syntax, columns);
  std::vector<Condition> children;
  for (const Syntax& child : syntax.children) {
    SKEP_ASSIGN_OR_RETURN(children.emplace_back(), BindPartitionCondition(child, columns));
  }
  return syntax.kind == Syntax::Kind::kAnd ? AllOf(std::move(children))
                                           : AnyOf(std::move(children));
}

}  // namespace
}  // namespace filter

PartitionFilter::PartitionFilter(filter::Condition condition, const std::vector<Column>& columns)
    : condition_(
          std::make_shared<const filter::Condition>(filter::WithSortedSets(std::move(condition)))),
      prefix_(filter::CommonPrefix(*condition_, columns)) {}

absl::StatusOr<PartitionFilter> PartitionFilter::Parse(
    std::string_view text, const std::vector<Column>& partition_columns) {
  SKEP_ASSIGN_OR_RETURN(const filter::Syntax syntax, filter::ParseSyntax(text));
  SKEP_ASSIGN_OR_RETURN(filter::Condition condition,
                        filter::BindPartitionCondition(syntax, partition_columns));
  return PartitionFilter(std::move(condition), partition_columns);
}

absl::StatusOr<PartitionFilter> PartitionFilter::Decode(
    std::string_view expression, const std::vector<Column>& partition_columns) {
  SKEP_ASSIGN_OR_RETURN(filter::Condition condition,
                        filter::DecodeCondition(expression, partition_columns));
  return PartitionFilter(std::move(condition), partition_columns);
}

bool PartitionFilter::Matches(std::string_view name) const {
  return condition_ == nullptr || filter::IsTrue(*condition_, name);
}

std::string PartitionFilter::Prefix() const { return prefix_; }

}  // namespace skep::thrift
