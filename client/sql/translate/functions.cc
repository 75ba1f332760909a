#include "client/sql/translate/functions.h"

#include <algorithm>
#include <set>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/sql/translate/casts.h"
#include "client/sql/translate/intervals.h"
#include "client/sql/translate/single_evaluation.h"
#include "storage/base/text.h"

namespace skep::sql {

Value Call::As(size_t index, TypeKind kind) const { return Cast(site, arguments[index], kind); }

Value Call::Other(const std::string& function, std::vector<Value> values) const {
  return FunctionTable::Get().all().at(function).translate({site, function, std::move(values)});
}

Scalar Call::Constant(size_t index, TypeKind kind) const {
  const std::optional<Scalar> value = site.Evaluate(As(index, kind));
  if (!value) site.Fail(fmt::format("argument {} of {} must be a constant", index + 1, name));
  return value.value_or(Scalar());
}

Value Call::WrongType(size_t index, std::string_view expected) const {
  return site.Fail(fmt::format("argument {} of {} must be {}, not {}",
                               index + 1,
                               name,
                               expected,
                               TypeName(arguments[index].type)));
}

Value Expand(std::string_view pattern, const std::vector<Value>& arguments, const HiveType& type) {
  const auto substitute = [&](const std::vector<Value>& values) -> Value {
    std::string sql = "CAST(";
    std::string_view rest = pattern;
    for (size_t open = 0; (open = rest.find('{')) != std::string_view::npos;) {
      const bool is_argument = absl::ascii_isdigit(rest[open + 1]);
      sql += rest.substr(0, open);
      sql += is_argument ? values.at(rest[open + 1] - '0').sql : "{";
      rest.remove_prefix(open + (is_argument ? 3 : 1));
    }
    return {.sql = sql.append(rest) + " AS " + TypeSql(type) + ")",
            .type = type,
            .constant = std::ranges::all_of(values, &Value::constant)};
  };
  for (size_t i = 0; i < arguments.size(); ++i) {
    const std::string placeholder = fmt::format("{{{}}}", i);
    if (pattern.find(placeholder) != pattern.rfind(placeholder) && !CanRepeat(arguments[i]))
      return BindArguments(arguments, substitute);
  }
  return substitute(arguments);
}

std::optional<FunctionKind> KindOfCall(const Expression& expression) {
  const auto& functions = FunctionTable::Get().all();
  const auto found = functions.find(expression.text);
  if (expression.kind != Expression::Kind::kCall || found == functions.end()) return std::nullopt;
  return found->second.kind;
}

const FunctionTable& FunctionTable::Get() {
  static const FunctionTable instance = [] {
    FunctionTable table;
    AddArithmetic(table);
    AddPredicates(table);
    AddConditionals(table);
    AddStringFunctions(table);
    AddPatternFunctions(table);
    AddEncodingFunctions(table);
    AddArrayFunctions(table);
    AddTimeFunctions(table);
    AddCollectionFunctions(table);
    AddHashFunctions(table);
    AddAggregates(table);
    for (const char* name : {"boolean",
                             "tinyint",
                             "smallint",
                             "int",
                             "bigint",
                             "float",
                             "double",
                             "string",
                             "binary",
                             "date",
                             "timestamp"}) {
      const TypeKind kind = ParseHiveType(name)->kind;
      table.Add(name, {1, 1, [kind](const Call& call) { return call.As(0, kind); }});
    }
    table.Add("current_catalog", {0, 0, [](const Call&) { return StringLiteral("hive"); }});
    table.Add("typeof", {1, 1, [](const Call& call) {
                           return StringLiteral(call[0].untyped ? "void" : TypeName(call[0].type));
                         }});
    return table;
  }();
  return instance;
}

std::vector<std::string> FunctionTable::Names() const {
  std::set<std::string> names = {"current_database",
                                 "current_date",
                                 "current_schema",
                                 "current_timestamp",
                                 "current_user",
                                 "logged_in_user"};
  for (const std::string_view name : kGenerators) names.emplace(name);
  for (const auto& [name, function] : functions_) {
    if (absl::ascii_isalpha(name[0])) names.insert(name);
  }
  return {names.begin(), names.end()};
}

void FunctionTable::Add(std::string_view names, const Function& function) {
  for (const std::string_view name : SplitText(names, ' ')) functions_.emplace(name, function);
}

void FunctionTable::Add(std::string_view names,
                        const std::vector<TypeKind>& parameters,
                        const HiveType& result,
                        std::string_view pattern,
                        const std::vector<std::string>& defaults) {
  const size_t required = parameters.size() - defaults.size();
  const auto translate = [=, pattern = std::string(pattern)](const Call& call) {
    std::vector<Value> arguments;
    for (size_t i = 0; i < parameters.size(); ++i) {
      arguments.push_back(i < call.size() ? call.As(i, parameters[i])
                                          : Value{.sql = defaults[i - required], .constant = true});
    }
    return Expand(pattern, arguments, result);
  };
  Add(names, {required, parameters.size(), translate});
}

void FunctionTable::AddKernel(std::string_view names,
                              const std::vector<TypeKind>& parameters,
                              TypeKind result,
                              const Kernel& kernel,
                              const std::vector<Value>& defaults) {
  const size_t required = parameters.size() - defaults.size();
  const auto translate = [=](const Call& call) {
    std::vector<Value> arguments;
    for (size_t i = 0; i < parameters.size(); ++i)
      arguments.push_back(i < call.size() ? call.As(i, parameters[i]) : defaults[i - required]);
    return call.site.Call(call.name, arguments, {result}, kernel);
  };
  Add(names, {required, parameters.size(), translate});
}

}  // namespace skep::sql
