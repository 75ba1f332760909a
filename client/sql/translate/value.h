#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>

#include "client/sql/engine/engine.h"
#include "storage/model/errors.h"

namespace skep::sql {

// A condition on a column of the statement's Nth scan.
struct ScanCondition {
  size_t scan = 0;
  client::Condition condition;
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
};

Value UntypedNull();
Value TypedNull(const HiveType& type);
Value MakeLiteral(const HiveType& type, Scalar scalar);
inline Value IntegerLiteral(int64_t value) { return MakeLiteral({TypeKind::kInt}, {value}); }
// "a, b, c".
std::string ListSql(const std::vector<Value>& values);

// The place in a statement that is being translated. As in Parser, the first error is kept and the
// translation goes on with NULL.
struct Site {
  Engine& engine;
  std::string_view text;
  absl::Status& status;
  size_t offset = 0;

  Value Fail(std::string_view message, ErrorReason reason = ErrorReason::kInvalidRequest) const;
  // Keeps an error that has no position yet.
  void Check(const absl::Status& error) const;

  // Calls a kernel, at once if all arguments are literals. See Engine::DefineFunction.
  Value Call(const std::string& label,
             const std::vector<Value>& arguments,
             const HiveType& result,
             Kernel kernel) const;
  // The value of a constant of a primitive type; nullopt for NULL and for any other expression.
  std::optional<Scalar> Evaluate(const Value& value) const;
};

}  // namespace skep::sql
