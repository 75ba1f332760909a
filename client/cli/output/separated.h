#pragma once

// Lines of CSV and TSV that `skepctl ingest` reads back as they were meant.

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/status.h>

#include "client/cli/options.h"

namespace skep::cli {

// Stands for NULL. It is not UTF-8, so no value is printed as it.
inline constexpr std::string_view kNullCell = "\xFF";
inline constexpr std::string_view kNullEscape = "\\N";

struct SeparatedForm {
  bool tabs = false;
  bool escapes_formulas = false;
  bool refuses_formulas = false;
  std::optional<std::string> null_text;
  std::vector<std::string> titles;
  bool has_nulls = false;       // otherwise an empty cell is no value, and stays empty
  bool first_is_typed = false;  // the first column holds no empty string
};

SeparatedForm SeparatedFormOf(const GlobalOptions& global,
                              Output output,
                              std::vector<std::string> titles);

// Errors of both: kValueOutOfRange for a formula that the form refuses.
absl::Status AppendSeparatedHeader(const SeparatedForm& form, std::string* out);
// CSV is quoted as in RFC 4180, and TSV is escaped as in PostgreSQL's text format. Without a
// `null_text`, NULL is an empty field and the empty string is "". Readers skip a blank line, so one
// of its fields is marked.
absl::Status AppendSeparatedLine(std::span<const std::string_view> cells,
                                 int64_t number,
                                 const SeparatedForm& form,
                                 std::string* out);

}  // namespace skep::cli
