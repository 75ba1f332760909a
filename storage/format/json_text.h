#pragma once

// Scalars as JSON and decimals as text. Inside the room.

#include <cstdint>
#include <string>
#include <string_view>

namespace skep::format {

// A JSON string with quotes; bytes that are not UTF-8 become U+FFFD.
void AppendJsonString(std::string_view text, std::string* out);
// The shortest text that reads back as the same value; NaN and infinities as strings.
void AppendJsonFloat(float value, std::string* out);
void AppendJsonDouble(double value, std::string* out);

// `digits` = an integer's text ("-123"), `scale` ≥ 0: "-1.23". Hive prints no trailing zeros of the
// fraction.
enum class Places { kNeeded, kAll };
void AppendDecimal(std::string_view digits, int32_t scale, Places places, std::string* out);
std::string DecimalText(std::string_view digits, int32_t scale, Places places = Places::kNeeded);

}  // namespace skep::format
