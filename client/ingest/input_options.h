#pragma once

#include <functional>
#include <optional>
#include <string>

namespace skep::ingest {

enum class InputFormat { kDetect, kCsv, kTsv, kJsonLines, kParquet, kOrc, kAvro };
enum class DateOrder { kDetect, kDayFirst, kMonthFirst };
enum class DecimalMark { kDetect, kPoint, kComma };

struct InputOptions {
  InputFormat format = InputFormat::kDetect;
  std::string encoding;  // an iconv name; empty: UTF-8, or UTF-16 with a byte order mark
  char delimiter = 0;    // 0: detect
  bool header = true;
  bool quoting = true;
  std::optional<std::string> null_text;  // unset: an empty field and the usual markers
  DateOrder date_order = DateOrder::kDetect;
  DecimalMark decimal_mark = DecimalMark::kDetect;
  bool ignore_extra_columns = false;
  std::function<void(const std::string&)> on_warning = [](const std::string&) {};
};

}  // namespace skep::ingest
