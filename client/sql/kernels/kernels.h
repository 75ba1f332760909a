#pragma once

// Hive's functions that DuckDB has no equal of. Each is a Kernel (engine/types.h) that is named as
// its function and takes the same arguments, all of them.

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "client/sql/engine/time_zone.h"
#include "client/sql/engine/types.h"

namespace skep::sql::kernels {

using Arguments = std::span<const Scalar>;

inline Computed Text(std::string text, Scalar* result) {
  result->text = std::move(text);
  return Computed::kValue;
}
inline Computed Integer(Int128 integer, Scalar* result) {
  result->integer = integer;
  return Computed::kValue;
}
inline Computed Error(std::string message, Scalar* result) {
  result->text = std::move(message);
  return Computed::kError;
}

// regex.cc
Computed Like(Arguments arguments, Scalar* result);
Computed Rlike(Arguments arguments, Scalar* result);
Computed RegexpExtract(Arguments arguments, Scalar* result);
Computed RegexpReplace(Arguments arguments, Scalar* result);
// These two return JSON, because a kernel's result is primitive.
Computed Split(Arguments arguments, Scalar* result);
Computed StrToMap(Arguments arguments, Scalar* result);

// json_path.cc
Computed GetJsonObject(Arguments arguments, Scalar* result);
Computed JsonMember(Arguments arguments, Scalar* result);  // one column of json_tuple

// time_patterns.cc. The second argument is a DateTimeFormatter's.
Kernel FormatTime(const TimeZone& zone, int64_t unit);  // of an instant in `unit` nanoseconds
// Both return an instant in seconds. The second takes no pattern.
Kernel ParseTime(const TimeZone& zone);
Kernel ParseUsualTime(const TimeZone& zone);

// printf.cc. Each value after the format is two arguments: whether it is NULL, and a value.
Kernel Printf(const std::vector<HiveType>& types);
std::string WithThousands(std::string number);  // "-1234.5" becomes "-1,234.5"

// xpath.cc. An array of strings is returned as JSON.
enum class XpathResult { kStrings, kString, kBoolean, kNumber };
Kernel Xpath(XpathResult kind);

// encodings.cc
Computed Conv(Arguments arguments, Scalar* result);
Computed Crc32(Arguments arguments, Scalar* result);
Computed Sha2(Arguments arguments, Scalar* result);
Computed AesEncrypt(Arguments arguments, Scalar* result);
Computed AesDecrypt(Arguments arguments, Scalar* result);
Computed Encode(Arguments arguments, Scalar* result);
Computed Decode(Arguments arguments, Scalar* result);

// similarity.cc
Computed Levenshtein(Arguments arguments, Scalar* result);
Computed Soundex(Arguments arguments,
                 Scalar* result);  // of a text whose characters beyond ASCII are letters

// urls.cc
Computed ParseUrl(Arguments arguments, Scalar* result);  // with or without a key

}  // namespace skep::sql::kernels
