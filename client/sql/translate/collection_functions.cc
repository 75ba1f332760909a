// Functions of arrays, maps and structs.

#include <algorithm>

#include <fmt/format.h>

#include "client/sql/translate/budget.h"
#include "client/sql/translate/casts.h"
#include "client/sql/translate/functions.h"
#include "storage/base/text.h"
#include "storage/model/hive/field_names.h"

namespace skep::sql {
namespace {

using enum TypeKind;

Value MakeMap(const Call& call) {
  if (call.size() % 2 != 0) return call.site.Fail("map takes pairs of a key and a value");
  std::vector<Value> parts[2];
  for (size_t i = 0; i < call.size(); ++i) parts[i % 2].push_back(call[i]);
  const Value keys = ArrayOf(call.site, parts[0]);
  const Value values = ArrayOf(call.site, parts[1]);
  return Expand("map({0}, {1})",
                {keys, values},
                {.kind = kMap, .children = {keys.type.children[0], values.type.children[0]}});
}

Value MakeStruct(const Call& call) {
  const bool named = call.name == "named_struct";
  if (named && call.size() % 2 != 0)
    return call.site.Fail("named_struct takes pairs of a name and a value");
  HiveType type{kStruct};
  std::vector<Value> fields;
  for (size_t i = 0; i < call.size(); ++i) {
    const std::string name =
        named ? AsciiLower(call.Constant(i++, kString).text) : fmt::format("col{}", i + 1);
    if (name.empty() || std::ranges::count(type.field_names, name) > 0) {
      return call.site.Fail("each field of a struct needs a name of its own");
    }
    type.field_names.push_back(name);
    type.children.push_back(call[i].type);
    fields.push_back({IdentifierSql(name) + " := " + call[i].sql});
  }
  Value result{"struct_pack(" + ListSql(fields) + ")", type};
  if (!named) result.fields = call.arguments;
  for (Value& field : result.fields) field.fields.clear();
  return result;
}

Value Subscript(const Call& call) {
  const HiveType& type = call[0].type;
  if (type.kind == kMap)
    return Expand("map_extract_value({0}, {1})", MatchElements(call), type.children[1]);
  if (type.kind != kList)
    return call.site.Fail("[] needs an array or a map, not " + type.ToString());
  return Expand("list_extract({0}, CASE WHEN {1} >= 0 THEN {1} + 1 END)",
                {call[0], call.As(1, kBigint)},
                type.children[0]);
}

Value Size(const Call& call) {
  const TypeKind kind = call[0].type.kind;
  if (call[0].untyped) return IntegerLiteral(-1);
  if (kind != kList && kind != kMap) return call.WrongType(0, "an array or a map");
  return Expand(
      kind == kList ? "coalesce(len({0}), -1)" : "coalesce(CAST(cardinality({0}) AS INT), -1)",
      {call[0]},
      {kInt});
}

Value MapPart(const Call& call) {
  if (call[0].type.kind != kMap) return call.WrongType(0, "a map");
  const HiveType& element = call[0].type.children[call.name == "map_keys" ? 0 : 1];
  return Expand(call.name + "({0})", {call[0]}, ListType(element));
}

}  // namespace

Value ArrayOf(const Site& site, const std::vector<Value>& elements) {
  const std::vector<Value> all = Unify(site, elements);
  return Expand("[{0}]", {{ListSql(all)}}, ListType(all.empty() ? HiveType{kString} : all[0].type));
}

std::vector<Value> MatchElements(const Call& call) {
  HiveType type = call[0].type;
  const Value needle = UnifyForComparison(call.site, {{"", type.children[0]}, call[1]})[1];
  type.children[0] = needle.type;
  return {Cast(call.site, call[0], type), needle};
}

Value Field(const Site& site, const Value& value, const std::string& name) {
  if (value.type.kind == kList) {
    if (!CheckListNesting(site, value.type)) return UntypedNull();
    const Value field = Field(site, {"e", value.type.children[0]}, name);
    return Expand("list_transform({0}, lambda e: {1})", {value, field}, ListType(field.type));
  }
  const std::optional<size_t> index = FindFieldName(value.type.field_names, name);
  if (!index) return site.Fail(value.type.ToString() + " has no field `" + name + "`");
  return {fmt::format("struct_extract_at({}, {})", value.sql, *index + 1),
          value.type.children[*index]};
}

void AddCollectionFunctions(FunctionTable& table) {
  table.Add("array",
            {0, kAnyNumber, [](const Call& call) { return ArrayOf(call.site, call.arguments); }});
  table.Add("map", {0, kAnyNumber, MakeMap});
  table.Add("struct named_struct", {1, kAnyNumber, MakeStruct});
  table.Add("[] index", {2, 2, Subscript});
  table.Add("size", {1, 1, Size});
  table.Add("map_keys map_values", {1, 1, MapPart});
}

}  // namespace skep::sql
