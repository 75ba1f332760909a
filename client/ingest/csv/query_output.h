#pragma once

// What Hive, Beeline, mysql, SQL*Plus and sqlcmd print for a result. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skep::ingest {

// If `text` begins with a result that is laid out for a screen, says so and names the options that
// export it as data. Padding hides the blanks of a value, and long values are cut or wrapped, so
// such text cannot be read exactly. `delimited`: the text also reads as rows of several fields.
std::optional<std::string> DescribeScreenLayout(std::string_view text,
                                                bool delimited,
                                                bool follows_blank_line);

// Whether `line` has a dash for each character of the names in `header`, as from `sqlcmd -W`.
bool IsUnderline(std::string_view line, const std::vector<std::string>& header, char delimiter);

// Of a line like "(2 rows affected)" or "14 rows selected.".
std::optional<int64_t> ParseRowCount(std::string_view line);

// With its line break, which may also be a carriage return.
std::string_view LastLine(std::string_view text);

// The name without its table if it is TABLE.COLUMN, as Hive gives it for SELECT *.
std::optional<std::string> WithoutTablePrefix(std::string_view name);
// Whether all names have such a prefix.
bool HasTablePrefixes(const std::vector<std::string>& names);

// Makes JSON of an array, map, struct or union as Hive prints it. Hive does not quote numbers and
// booleans as keys, nor NaN and the infinities, nor bytes, which are expected if `has_binary`.
std::string JsonOfHiveValue(std::string_view text, bool has_binary);

}  // namespace skep::ingest
