#pragma once

// Hive's operators and functions in DuckDB's SQL. One that is not listed here is refused, because
// DuckDB's function of the same name may compute something else.

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/sql/syntax/ast.h"
#include "client/sql/translate/value.h"

namespace skep::sql {

// A call whose arguments are translated.
struct Call {
  Site site;
  std::string name;
  std::vector<Value> arguments;
  bool distinct = false;
  std::string over = {};      // " OVER (...)", or empty
  bool is_filter = false;     // a conjunct of ON or WHERE, where NULL is as good as false
  bool tests_column = false;  // its first argument is a column

  size_t size() const { return arguments.size(); }
  // Translates a call of another function in its place.
  Value Other(const std::string& function, std::vector<Value> values) const;
  const Value& operator[](size_t index) const { return arguments[index]; }
  Value As(size_t index, TypeKind kind) const;
  // Fails unless the argument is a constant other than NULL.
  Scalar Constant(size_t index, TypeKind kind) const;
  Value WrongType(size_t index, std::string_view expected) const;
};

// Replaces {0}, {1}, ... in `pattern` and casts the result to `type`. An argument may occur several
// times. A pattern must not use DuckDB's macros that copy an argument, such as nullif.
Value Expand(std::string_view pattern, const std::vector<Value>& arguments, const HiveType& type);

enum class FunctionKind {
  kScalar,
  kVolatile,
  kAggregate,  // also usable with OVER
  kWindow,     // needs OVER
};

struct Function {
  size_t min_arguments = 0;
  size_t max_arguments = 0;
  std::function<Value(const Call&)> translate;
  FunctionKind kind = FunctionKind::kScalar;
};

inline constexpr size_t kAnyNumber = SIZE_MAX;

class FunctionTable {
 public:
  static const FunctionTable& Get();

  // By name. Operators are named by their symbol.
  const std::map<std::string, Function>& all() const { return functions_; }
  // Those that are called by name.
  std::vector<std::string> Names() const;

  // `names` are separated by spaces.
  void Add(std::string_view names, const Function& function);
  // A function that casts its arguments to `parameters` and expands `pattern`. `defaults` are the
  // SQL of the last parameters, which may then be left out.
  void Add(std::string_view names,
           const std::vector<TypeKind>& parameters,
           const HiveType& result,
           std::string_view pattern,
           const std::vector<std::string>& defaults = {});
  // The same for a function that `kernel` computes.
  void AddKernel(std::string_view names,
                 const std::vector<TypeKind>& parameters,
                 TypeKind result,
                 const Kernel& kernel,
                 const std::vector<Value>& defaults = {});

 private:
  std::map<std::string, Function> functions_;
};

// Unset unless it calls a known function.
std::optional<FunctionKind> KindOfCall(const Expression& expression);

void AddArithmetic(FunctionTable& table);
void AddPredicates(FunctionTable& table);
void AddConditionals(FunctionTable& table);
void AddStringFunctions(FunctionTable& table);
void AddPatternFunctions(FunctionTable& table);
void AddEncodingFunctions(FunctionTable& table);
void AddArrayFunctions(FunctionTable& table);
void AddTimeFunctions(FunctionTable& table);
void AddCollectionFunctions(FunctionTable& table);
void AddHashFunctions(FunctionTable& table);
void AddAggregates(FunctionTable& table);

// `left symbol right` for = <> < <= > >= and <=>.
Value Compare(const Site& site, const std::string& symbol, const Value& left, const Value& right);
// Joins conditions with "and" or "or".
Value Connect(const Site& site, const std::string& word, const std::vector<Value>& operands);
// The first operand IN the others. All have one type.
Value InList(const std::vector<Value>& operands);
// `left operation right` for + - * / and %.
Value Arithmetic(const Site& site, char operation, const Value& left, const Value& right);
Value TruncateNumber(const Call& call);
// A field of a struct, or of each struct in an array.
Value Field(const Site& site, const Value& value, const std::string& name);

// Casts the elements or keys of the first argument, and the second, to the type they compare in.
std::vector<Value> MatchElements(const Call& call);
Value ArrayOf(const Site& site, const std::vector<Value>& elements);

// An output column of a function such as EXPLODE.
struct GeneratedColumn {
  std::string name;
  Value list;                // one element for each row
  bool is_only_row = false;  // `list` is the element instead
};
inline constexpr std::string_view kGenerators[] = {
    "explode", "inline", "json_tuple", "parse_url_tuple", "posexplode", "stack"};
bool IsGenerator(std::string_view name);
std::vector<GeneratedColumn> Generate(const Call& call);

}  // namespace skep::sql
