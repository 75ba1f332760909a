#include <algorithm>
#include <optional>
#include <utility>

#include "server/thrift/filter/filter.h"
#include "server/thrift/filter/pattern.h"
#include "server/thrift/filter/syntax.h"
#include "storage/base/status_macros.h"
#include "storage/base/text.h"

namespace skep::thrift {
namespace filter {

struct TableCondition {
  enum class Field { kName, kType, kOwner, kLastAccess, kParameter };

  Syntax::Kind kind = Syntax::Kind::kAnd;
  std::vector<TableCondition> children;
  Field field = Field::kName;
  std::string parameter;
  Comparison comparison = Comparison::kEqual;
  std::string text;
  int64_t number = 0;  // kLastAccess
  Pattern pattern;
};

namespace {

using TableField = TableCondition::Field;

constexpr std::string_view kParameterKeyPrefix = "hive_filter_field_params__";
// Hive's grammar has no dots in names, so it knows this property by another one. It also compares
// its value in any case.
constexpr std::string_view kDiscoverPartitionsKey = "discover__partitions";

std::optional<TableField> TableFieldOf(std::string_view key) {
  if (key == "hive_filter_field_tableName__") return TableField::kName;
  if (key == "hive_filter_field_tableType__") return TableField::kType;
  if (key == "hive_filter_field_owner__") return TableField::kOwner;
  if (key == "hive_filter_field_last_access__") return TableField::kLastAccess;
  if (key.starts_with(kParameterKeyPrefix)) return TableField::kParameter;
  return std::nullopt;
}

absl::Status BindTableLeaf(const Syntax& syntax, TableCondition& leaf) {
  const std::optional<TableField> field = TableFieldOf(syntax.key.text);
  if (!field) return FilterError(syntax.key, "not a hive_filter_field_ name that tables have");
  leaf.field = *field;
  leaf.comparison = syntax.comparison;
  leaf.text = syntax.value.text;
  if (*field == TableField::kParameter)
    leaf.parameter = syntax.key.text.substr(kParameterKeyPrefix.size());
  if (leaf.parameter == kDiscoverPartitionsKey) leaf.text = AsciiLower(leaf.text);
  if (syntax.kind == Syntax::Kind::kLike) leaf.pattern = Pattern::ForTables(leaf.text);
  if (*field != TableField::kLastAccess) return absl::OkStatus();
  const std::optional<int64_t> seconds = ParseInt64(leaf.text);
  if (!seconds || syntax.kind == Syntax::Kind::kLike)
    return FilterError(syntax.value, "the time of last access is compared with an integer");
  leaf.number = *seconds;
  return absl::OkStatus();
}

absl::Status BindTableCondition(const Syntax& syntax, TableCondition& condition) {
  condition.kind = syntax.kind;
  if (syntax.kind == Syntax::Kind::kCompare || syntax.kind == Syntax::Kind::kLike)
    return BindTableLeaf(syntax, condition);
  for (const Syntax& child : syntax.children)
    SKEP_RETURN_IF_ERROR(BindTableCondition(child, condition.children.emplace_back()));
  return absl::OkStatus();
}

bool TableTextMatches(const TableCondition& leaf, std::string_view text) {
  if (leaf.kind == Syntax::Kind::kLike) return leaf.pattern.Matches(text);
  return Holds(leaf.comparison, text <=> std::string_view(leaf.text));
}

// A table without the parameter does not match, not even with `!=`.
bool TableParameterMatches(const TableCondition& leaf, const TableFilter::Fields& table) {
  const bool discover = leaf.parameter == kDiscoverPartitionsKey;
  const auto found = table.parameters.find(discover ? "discover.partitions" : leaf.parameter);
  return found != table.parameters.end() &&
         TableTextMatches(leaf, discover ? AsciiLower(found->second) : found->second);
}

bool TableMatches(const TableCondition& condition, const TableFilter::Fields& table) {
  const auto matches = [&](const TableCondition& child) { return TableMatches(child, table); };
  if (condition.kind == Syntax::Kind::kAnd) return std::ranges::all_of(condition.children, matches);
  if (condition.kind == Syntax::Kind::kOr) return std::ranges::any_of(condition.children, matches);
  switch (condition.field) {
    case TableField::kName:
      return TableTextMatches(condition, table.name);
    case TableField::kType:
      return TableTextMatches(condition, table.type);
    case TableField::kOwner:
      return TableTextMatches(condition, table.owner);
    case TableField::kLastAccess:
      return Holds(condition.comparison, table.last_access <=> condition.number);
    case TableField::kParameter:
      return TableParameterMatches(condition, table);
  }
  return false;
}

}  // namespace
}  // namespace filter

absl::StatusOr<TableFilter> TableFilter::Parse(std::string_view text) {
  SKEP_ASSIGN_OR_RETURN(const filter::Syntax syntax, filter::ParseSyntax(text));
  auto condition = std::make_shared<filter::TableCondition>();
  SKEP_RETURN_IF_ERROR(filter::BindTableCondition(syntax, *condition));
  TableFilter result;
  result.condition_ = std::move(condition);
  return result;
}

bool TableFilter::Matches(const Fields& table) const {
  return condition_ == nullptr || filter::TableMatches(*condition_, table);
}

}  // namespace skep::thrift
