// hash and murmur_hash, which are also the bucket hashes of versions 1 and 2.

#include <fmt/format.h>

#include "client/sql/translate/budget.h"
#include "client/sql/translate/functions.h"
#include "client/sql/translate/intervals.h"
#include "client/sql/translate/single_evaluation.h"
#include "storage/format/value_text.h"
#include "storage/table/rows/bucket_hash.h"

namespace skep::sql {
namespace {

using enum TypeKind;

// `factor * a + b` in Java's int.
Value Combine(const Site& site, int factor, const Value& a, const Value& b) {
  const auto kernel = [factor](std::span<const Scalar> arguments, Scalar* result) {
    result->integer = static_cast<int32_t>(arguments[0].integer * factor + arguments[1].integer);
    return Computed::kValue;
  };
  return site.Call(fmt::format("combine {}", factor), {a, b}, {kInt}, kernel);
}

Value HashOf(const Call& call, const Value& value);

Value HashAll(const Call& call, const std::vector<Value>& values) {
  constexpr size_t kMaxValues = 1'000;
  if (values.size() > kMaxValues)
    return call.site.Fail(fmt::format("{} takes at most {} values", call.name, kMaxValues));
  Value hash = IntegerLiteral(0);
  for (const Value& value : values) hash = Combine(call.site, 31, hash, HashOf(call, value));
  return hash;
}

// Of each element `e` of a list.
Value Fold(const Call& call, const std::string& list, const Value& hash, int factor) {
  return {fmt::format("list_reduce(list_transform({}, lambda e: {}), lambda a, b: {}, 0)",
                      list,
                      hash.sql,
                      Combine(call.site, factor, {"a", {kInt}}, {"b", {kInt}}).sql),
          {kInt}};
}

Value HashNested(const Call& call, const Value& value) {
  const std::vector<HiveType>& children = value.type.children;
  const auto field = [&](const std::string& of, size_t i) {
    return Value{fmt::format("struct_extract_at({}, {})", of, i + 1), children[i]};
  };
  if (value.type.kind == kList) return Fold(call, value.sql, HashOf(call, {"e", children[0]}), 31);
  if (value.type.kind == kMap) {
    const Value entry =
        Expand("xor({0}, {1})", {HashOf(call, field("e", 0)), HashOf(call, field("e", 1))}, {kInt});
    return Fold(call, "map_entries(" + value.sql + ")", entry, 1);
  }
  return EvaluateOnce({value}, 1, [&](const std::vector<Value>& bound) {
    std::vector<Value> fields;
    for (size_t i = 0; i < children.size(); ++i) fields.push_back(field(bound[0].sql, i));
    return HashAll(call, fields);
  });
}

Value HashOf(const Call& call, const Value& value) {
  const HiveType& type = value.type;
  if (type.kind == kUnion || type.kind == kTimestampLocalTz || IsInterval(type))
    return call.site.Fail(call.name + " takes no " + TypeName(type) + "; CAST it to a string");
  if (!CheckListNesting(call.site, type)) return UntypedNull();
  const auto kernel = [type, murmur = call.name != "hash"](std::span<const Scalar> arguments,
                                                           Scalar* result) {
    const auto& [integer, real, text] = arguments[0];
    result->integer = table::HashOfValue(type, integer, real, text, murmur);
    return Computed::kValue;
  };
  return Expand("coalesce({0}, 0)",
                {format::IsPrimitive(type) ? call.site.Call(call.name, {value}, {kInt}, kernel)
                                           : HashNested(call, value)},
                {kInt});
}

}  // namespace

void AddHashFunctions(FunctionTable& table) {
  table.Add("hash murmur_hash",
            {1, kAnyNumber, [](const Call& call) { return HashAll(call, call.arguments); }});
}

}  // namespace skep::sql
