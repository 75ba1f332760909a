// Functions that write a value in another form: digests, ciphers, bases and character sets.

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "client/sql/kernels/kernels.h"
#include "client/sql/translate/decimals.h"
#include "client/sql/translate/functions.h"
#include "client/sql/translate/single_evaluation.h"

namespace skep::sql {
namespace {

using enum TypeKind;

Value BytesOf(const Call& call) {
  return call[0].type.kind == kBinary ? call[0]
                                      : Expand("encode({0})", {call.As(0, kString)}, {kBinary});
}

Value Digest(const Call& call) {
  if (call.name == "crc32")
    return call.site.Call(call.name, {BytesOf(call)}, {kBigint}, kernels::Crc32);
  if (call.name == "sha2")
    return call.site.Call(call.name, {BytesOf(call), call.As(1, kInt)}, {kString}, kernels::Sha2);
  return Expand((call.name == "sha" ? "sha1" : call.name) + "({0})", {BytesOf(call)}, {kString});
}

Value Hex(const Call& call) {
  return Expand(
      "hex({0})", {IsInteger(call[0].type) ? call.As(0, kBigint) : BytesOf(call)}, {kString});
}

Value Soundex(const Call& call) {
  const Value text = Expand(R"(CASE WHEN strlen({0}) = length({0}) THEN {0} )"
                            R"(ELSE replace(regexp_replace({0}, '\PL', '', 'g'), 'ß', 'ss') END)",
                            {call.As(0, kString)},
                            {kString});
  return call.site.Call(call.name, {text}, {kString}, kernels::Soundex);
}

Value Printf(const Call& call) {
  std::vector<Value> values = call.arguments;
  std::vector<HiveType> types;
  values[0] = call.As(0, kString);
  for (size_t i = 1; i < values.size(); ++i) {
    const HiveType& type = call[i].type;
    if (!type.children.empty() || type.kind == kBinary || type.kind == kTimestampLocalTz)
      return call.WrongType(i, "a number, string, boolean, date or timestamp");
    if (type.kind == kDecimal) values[i] = call.As(i, kDouble);
    if (type.kind == kChar)
      values[i] = Expand(fmt::format("rpad({{0}}, {}, ' ')", type.length), {call[i]}, {kString});
    types.push_back(values[i].type);
  }
  return EvaluateOnce(values, values.size(), [&](const std::vector<Value>& bound) {
    std::vector<Value> arguments = {bound[0]};
    for (size_t i = 1; i < bound.size(); ++i) {
      arguments.push_back(Expand("{0} IS NULL", {bound[i]}, {kBoolean}));
      arguments.push_back(
          Expand("coalesce({0}, {1})", {bound[i], MakeLiteral(types[i - 1], {})}, types[i - 1]));
    }
    return call.site.Call(call.name, arguments, {kString}, kernels::Printf(types));
  });
}

Value FormatNumber(const Call& call) {
  if (!IsNumeric(call[0].type)) return call.WrongType(0, "a number");
  if (!IsInteger(call[1].type)) return call.WrongType(1, "a number of digits");
  const HiveType type = call[0].type;
  const auto kernel = [type](kernels::Arguments arguments, Scalar* result) {
    constexpr int kMaxPlaces = 340;
    const Scalar& number = arguments[0];
    if (arguments[1].integer < 0 || arguments[1].integer > kMaxPlaces)
      return kernels::Error(fmt::format("format_number takes 0 to {} digits", kMaxPlaces), result);
    const auto places = static_cast<int32_t>(arguments[1].integer);
    if (std::isnan(number.real)) return kernels::Text("NaN", result);
    if (std::isinf(number.real)) return kernels::Text(number.real < 0 ? "-∞" : "∞", result);
    if (IsFloating(type))
      return kernels::Text(kernels::WithThousands(fmt::format("{:.{}f}", number.real, places)),
                           result);
    const int32_t scale = std::min(places, type.scale);
    const Int128 rounded =
        *Rescale(number.integer, type.scale, scale, kMaxPrecision, Rounding::kHalfEven);
    const std::string sign = number.integer < 0 && rounded == 0 ? "-" : "";
    return kernels::Text(kernels::WithThousands(sign + DecimalText(rounded, scale)) +
                             (scale == 0 && places > 0 ? "." : "") +
                             std::string(places - scale, '0'),
                         result);
  };
  return call.site.Call(call.name, {call[0], call.As(1, kInt)}, {kString}, kernel);
}

}  // namespace

void AddEncodingFunctions(FunctionTable& table) {
  table.Add("md5 sha sha1 base64 crc32", {1, 1, Digest});
  table.Add("sha2", {2, 2, Digest});
  table.AddKernel("aes_encrypt", {kBinary, kBinary}, kBinary, kernels::AesEncrypt);
  table.AddKernel("aes_decrypt", {kBinary, kBinary}, kBinary, kernels::AesDecrypt);
  table.Add("hex", {1, 1, Hex});
  // TRY refuses a volatile argument, but takes the variable that a repeated one becomes.
  table.Add("unhex", {kString}, {kBinary}, "CASE WHEN {0} IS NOT NULL THEN try(unhex({0})) END");
  table.Add("unbase64", {kString}, {kBinary}, "from_base64({0})");
  table.Add("bin", {kBigint}, {kString}, "bin({0})");
  table.AddKernel("conv", {kString, kInt, kInt}, kString, kernels::Conv);
  table.Add("chr",
            {kBigint},
            {kString},
            "CASE WHEN {0} < 0 OR {0} & 32768 <> 0 THEN '' ELSE chr(CAST({0} % 256 AS INT)) END");
  table.AddKernel("encode", {kString, kString}, kBinary, kernels::Encode);
  table.AddKernel("decode", {kBinary, kString}, kString, kernels::Decode);
  table.Add("soundex", {1, 1, Soundex});
  table.Add("printf", {1, kAnyNumber, Printf});
  table.Add("format_number", {2, 2, FormatNumber});
}

}  // namespace skep::sql
