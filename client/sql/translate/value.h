#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/status/status.h>

#include "client/sql/engine/engine.h"
#include "client/sql/engine/time_zone.h"
#include "storage/model/errors.h"

namespace skep::sql {

// A condition on a column of the statement's Nth scan.
struct ScanCondition {
  size_t scan = 0;
  client::Condition condition;
};

// A FROM clause with one row for each partition of the statement's Nth scan, to which `rowid` is
// the index. It has the alias of a real source, and those of its columns that the partition
// decides.
struct PartitionSource {
  size_t scan = 0;
  std::string sql;
};
using PartitionSourcePtr = std::shared_ptr<const PartitionSource>;  // shared by those columns

// `subject = literal` or `subject <> literal`, in DuckDB's SQL.
struct Equality {
  std::string subject;
  std::string literal;
  bool negated = false;
};

// The parameters of the statement from which a value is made.
struct Parameters {
  std::vector<std::pair<HiveType, Scalar>> values;
  bool are_computed_with = false;  // otherwise they are only passed on
};

// A translated expression: DuckDB's SQL, whose type there is TypeSql(type).
struct Value {
  std::string sql;
  HiveType type = {};
  bool untyped = false;   // a bare NULL, which fits every type
  bool constant = false;  // depends on no row
  std::optional<Scalar> literal = {};
  // Set if this is a table's column, unchanged. Only `scan` and the column are filled in.
  std::optional<ScanCondition> origin = {};
  std::vector<ScanCondition> implies = {};  // these hold whenever the value is true
  PartitionSourcePtr partitions = {};       // set if `sql` can also be computed from this alone
  // Conditions on partitions that hold whenever the value is true.
  std::map<PartitionSourcePtr, std::string> selects = {};
  std::optional<Equality> equality = {};
  std::vector<Value> fields = {};                     // of a tuple: (a, b) or struct(a, b)
  std::shared_ptr<const Parameters> parameters = {};  // may be null

  // Set by Translator::Translate, so only the arguments of a call have them.
  bool local = false;                 // has no subquery and no column of an enclosing query
  std::set<std::string> tables = {};  // that a value of a nested type reads, by their alias
};

Value UntypedNull();
Value TypedNull(const HiveType& type);
Value MakeLiteral(const HiveType& type, Scalar scalar);
inline Value IntegerLiteral(int64_t value) { return MakeLiteral({TypeKind::kInt}, {value}); }
inline Value StringLiteral(std::string_view text) {
  return MakeLiteral({TypeKind::kString}, {.text = std::string(text)});
}
// Those of all `values`.
std::shared_ptr<const Parameters> ParametersOf(std::span<const Value> values,
                                               bool computes = false);
// "a, b, c".
std::string ListSql(std::span<const Value> values);
// "a IS NOT NULL AND b IS NOT NULL".
std::string NoneNullSql(const std::vector<Value>& values);
// How often `text` occurs in the value's SQL, its strings included.
size_t Occurrences(const Value& value, std::string_view text);
// Joins the operands of an associative operator, in nested groups between `open` and `close` if
// there are many.
std::string JoinInGroups(std::vector<std::string> operands,
                         std::string_view separator,
                         std::string_view open,
                         std::string_view close);

// The place in a statement that is being translated. As in Parser, the first error is kept and the
// translation goes on with NULL.
struct Site {
  Engine& engine;
  std::string_view text;
  absl::Status& status;
  const TimeZone& zone;
  size_t offset = 0;

  Value Fail(std::string_view message, ErrorReason reason = ErrorReason::kInvalidRequest) const;
  // Keeps an error that has no position yet.
  void Check(const absl::Status& error) const;

  // Calls a kernel, at once if all arguments are literals. See Engine::DefineFunction.
  Value Call(const std::string& label,
             const std::vector<Value>& arguments,
             const HiveType& result,
             Kernel kernel,
             Shortcut shortcut = Shortcut::kNone) const;
  // For the label of a kernel that depends on the time zone.
  std::string InZone(const std::string& label) const { return label + " in " + zone.name(); }
  // The value of a constant of a primitive type; nullopt for NULL and for any other expression.
  std::optional<Scalar> Evaluate(const Value& value) const;
};

}  // namespace skep::sql
