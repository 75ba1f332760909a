#include "client/sql/parameters.h"

#include <string>
#include <utility>

#include <arrow/array/util.h>
#include <arrow/record_batch.h>
#include <arrow/scalar.h>
#include <arrow/type.h>
#include <fmt/format.h>

#include "storage/base/status_macros.h"
#include "storage/base/text.h"
#include "storage/format/vocabulary.h"
#include "storage/model/errors.h"

namespace skep::sql {
namespace {

absl::StatusOr<std::string> LiteralText(const arrow::Scalar& value, const HiveType& type) {
  if (const auto* bytes = dynamic_cast<const arrow::BaseBinaryScalar*>(&value)) {
    if (type.kind == TypeKind::kBinary || IsValidUtf8(bytes->view()))
      return std::string(bytes->view());
    return MakeError(ErrorReason::kInvalidRequest, "it is not valid UTF-8; pass it as binary");
  }
  const auto array = arrow::MakeArrayFromScalar(value, 1);
  if (!array.ok()) return MakeError(ErrorReason::kInvalidRequest, array.status().message());
  const auto given =
      arrow::RecordBatch::Make(arrow::schema({arrow::field("value", value.type)}), 1, {*array});
  SKEP_ASSIGN_OR_RETURN(const auto converted, format::ToVocabulary(*given, {{"value", type}}));
  std::string text;
  format::AppendJson(*converted->column(0), 0, type, &text);
  std::erase(text, '"');
  return text;
}

absl::StatusOr<Expression> ParameterLiteral(const arrow::Scalar* value) {
  if (value == nullptr || value->type->id() == arrow::Type::NA) return Expression();
  SKEP_ASSIGN_OR_RETURN(const HiveType type, format::HiveTypeOf(*value->type));
  if (!value->is_valid)
    return Expression{.kind = Expression::Kind::kCast, .arguments = {Expression()}, .type = type};
  if (!type.children.empty()) {
    return MakeError(
        ErrorReason::kInvalidRequest,
        "it has the nested type " + type.ToString() + "; pass its parts, as in array(?, ?)");
  }
  SKEP_ASSIGN_OR_RETURN(std::string text, LiteralText(*value, type));
  return Expression{.kind = Expression::Kind::kLiteral, .text = std::move(text), .type = type};
}

}  // namespace

absl::StatusOr<std::vector<Expression>> ParameterLiterals(const client::SqlParameters& parameters) {
  std::vector<Expression> literals;
  for (const auto& parameter : parameters) {
    absl::StatusOr<Expression> literal = ParameterLiteral(parameter.get());
    if (!literal.ok()) {
      return MakeError(
          ErrorReason::kInvalidRequest,
          fmt::format("parameter {}: {}", literals.size() + 1, MessageOf(literal.status())),
          {{"field", "parameters"}});
    }
    literals.push_back(*std::move(literal));
  }
  return literals;
}

}  // namespace skep::sql
