// The functions that return rows.

#include <algorithm>

#include <fmt/format.h>

#include "client/sql/kernels/kernels.h"
#include "client/sql/translate/functions.h"
#include "storage/base/text.h"

namespace skep::sql {
namespace {

using enum TypeKind;

// One row, with a column for each key or part.
std::vector<GeneratedColumn> Tuple(const Call& call) {
  std::vector<GeneratedColumn> columns;
  for (size_t i = 1; i < call.size(); ++i) {
    std::vector<Value> arguments = {call.As(0, kString), call.As(i, kString)};
    const bool json = call.name == "json_tuple";
    if (const std::string part = json ? "" : call.Constant(i, kString).text;
        part.starts_with("QUERY:"))
      arguments = {
          arguments[0], StringLiteral("QUERY"), StringLiteral(part.substr(part.find(':') + 1))};
    const Value value = json ? call.site.Call(call.name, arguments, {kString}, kernels::JsonMember)
                             : call.Other("parse_url", arguments);
    columns.push_back({fmt::format("c{}", i - 1), value, /*is_only_row=*/true});
  }
  return columns;
}

// The first argument is the number of rows. The others fill them one after another.
std::vector<GeneratedColumn> Stack(const Call& call) {
  const Int128 wanted = call.Constant(0, kInt).integer;
  if (wanted < 1 || wanted >= call.size()) {
    call.site.Fail("the first argument of stack must be from 1 to the number of the others");
    return {};
  }
  const auto rows = static_cast<size_t>(wanted);
  const size_t width = (call.size() - 2) / rows + 1;
  std::vector<GeneratedColumn> columns;
  for (size_t column = 0; column < width; ++column) {
    std::vector<Value> values;
    for (size_t i = 1 + column; values.size() < rows; i += width)
      values.push_back(i < call.size() ? call[i] : UntypedNull());
    columns.push_back({fmt::format("col{}", column), ArrayOf(call.site, values)});
  }
  return columns;
}

}  // namespace

bool IsGenerator(std::string_view name) { return std::ranges::count(kGenerators, name) > 0; }

std::vector<GeneratedColumn> Generate(const Call& call) {
  if (call.name == "stack" || call.name.ends_with("_tuple")) {
    if (call.size() > 1) return call.name == "stack" ? Stack(call) : Tuple(call);
    call.site.Fail(call.name + " takes at least 2 arguments");
    return {};
  }
  const HiveType type = call.size() == 1 ? call[0].type : HiveType();
  if (call.name == "explode" && type.kind == kMap) {
    return {{"key", call.Other("map_keys", call.arguments)},
            {"value", call.Other("map_values", call.arguments)}};
  }
  if (call.name == "explode" && type.kind == kList) return {{"col", call[0]}};
  if (call.name == "posexplode" && type.kind == kList) {
    return {{"pos", Expand("range(len({0}))", {call[0]}, ListType({kInt}))}, {"val", call[0]}};
  }
  std::vector<GeneratedColumn> columns;
  if (call.name == "inline" && type.kind == kList) {
    for (const std::string& name : type.children[0].field_names) {
      columns.push_back({AsciiLower(name), Field(call.site, call[0], name)});
    }
  }
  if (columns.empty()) {
    call.site.Fail("expected explode(array or map), posexplode(array) or inline(array of structs)");
  }
  return columns;
}

}  // namespace skep::sql
