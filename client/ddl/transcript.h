#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace skep::ddl {

// Returns the SQL in the saved output of SHOW CREATE TABLE. Removes what beeline adds in each of
// its output formats, prompts and log lines, and a byte order mark; converts UTF-16 to UTF-8. Plain
// SQL is unchanged. Line numbers are preserved, except for JSON.
std::string ExtractStatement(std::string_view transcript);

// Cuts a text before each CREATE statement but the first. Each part keeps its line numbers.
std::vector<std::string> SplitStatements(std::string_view transcript);

}  // namespace skep::ddl
