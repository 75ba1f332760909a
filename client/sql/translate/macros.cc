// How Translator expands a macro: its body is translated with the arguments as its only columns.

#include "client/sql/translate/macros.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "client/ddl/lexer.h"
#include "client/sql/syntax/limits.h"
#include "client/sql/translate/casts.h"
#include "client/sql/translate/functions.h"
#include "client/sql/translate/single_evaluation.h"
#include "client/sql/translate/translator.h"
#include "storage/base/counted.h"
#include "storage/base/text.h"

namespace skep::sql {

void Translator::CheckMacro(const Macro& macro, size_t offset) {
  if (FunctionTable::Get().all().contains(macro.name) || IsGenerator(macro.name) ||
      TranslateSessionCall({Expression::Kind::kCall, offset, macro.name})) {
    At(offset).Fail(macro.name + " is a built-in function; use it, or give the macro another name");
  }
  std::vector<Value> arguments;
  for (const Column& parameter : macro.parameters) {
    if (std::ranges::count(macro.parameters, parameter.name, &Column::name) > 1)
      At(offset).Fail("the macro has two parameters named `" + parameter.name + "`");
    arguments.push_back({IdentifierSql(parameter.name), parameter.type});
  }
  size_t volatile_calls = 0;
  TranslateMacroBody(macro, arguments, &volatile_calls);
}

Value Translator::TranslateMacroBody(const Macro& macro,
                                     const std::vector<Value>& arguments,
                                     size_t* volatile_calls) {
  std::vector<ScopeColumn> columns;
  for (size_t i = 0; i < arguments.size(); ++i)
    columns.push_back({"", macro.parameters[i].name, arguments[i]});
  Scope scope{columns};
  const std::string_view outer_text = std::exchange(text_, macro.statement);
  const Macros* outer_macros = std::exchange(macros_, &macro.called);
  const int64_t variables = variables_;
  const size_t tables = tables_read_.size();
  const PartitionRun run = partition_run_;
  Value value = Translate(macro.body, scope);
  // A parameter is no more of a variable than its argument, which has been counted.
  variables_ = variables + static_cast<int64_t>(scope.volatile_calls);
  tables_read_.resize(tables);
  partition_run_ = run;
  *volatile_calls += scope.volatile_calls;
  macros_ = outer_macros;
  text_ = outer_text;
  return value;
}

Value Translator::TranslateMacroCall(const Expression& call, const Macro& macro, Scope& scope) {
  const Site site = At(call.offset);
  if (call.distinct || call.window || call.arguments.size() != macro.parameters.size()) {
    return site.Fail(fmt::format("the macro {} takes {}, and neither DISTINCT nor OVER",
                                 macro.name,
                                 Counted(std::ssize(macro.parameters), "argument")));
  }
  if (++macro_calls_ > kMaxOperators) return site.Fail(kTooManyOperators);
  session_feature_ = "the macro " + macro.name;
  std::vector<Value> arguments = TranslateAll(call.arguments, scope);
  bool binds = false;
  for (size_t i = 0; i < arguments.size(); ++i) {
    binds |= !arguments[i].local;
    arguments[i] = Cast(site, arguments[i], macro.parameters[i].type);
    binds |= !CanRepeat(arguments[i]);
  }
  if (binds && bound_macros_ == kMaxListNesting) {
    site.Fail(fmt::format("macros with long or random arguments call each other more than {} deep",
                          kMaxListNesting));
  }
  if (!status_.ok()) return UntypedNull();
  const auto body = [&](const std::vector<Value>& values) {
    return TranslateMacroBody(macro, values, &scope.volatile_calls);
  };
  bound_macros_ += binds ? 1 : 0;
  Value value = binds ? BindArguments(std::move(arguments), body) : body(arguments);
  bound_macros_ -= binds ? 1 : 0;
  if (!ddl::HasPosition(status_)) return value;
  const absl::Status inner = std::exchange(status_, absl::OkStatus());
  std::string problem = MessageOf(inner);
  problem = problem.substr(0, problem.find('\n')).substr(problem.find(": ") + 2);
  if (!problem.starts_with("in the macro "))
    problem = "in the macro " + macro.name + ", " + problem;
  return site.Fail(problem, ReasonOf(inner));
}

}  // namespace skep::sql
