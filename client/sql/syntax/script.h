#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <absl/status/status.h>

#include "client/sql/syntax/text_scanner.h"

namespace skep::sql {

// One statement of a script, without its semicolon.
struct StatementText {
  std::string text;
  int64_t first_line = 1;
  int64_t first_column = 1;  // in characters

  // Turns the place of an error in `text` into that of the script.
  absl::Status Relocate(const absl::Status& error) const;
};

// Splits a script into statements as its lines arrive. As in Beeline, a line that starts with # is
// a comment, and a command that starts with ! ends with its line. Thread-compatible.
class ScriptSplitter {
 public:
  // Errors: kInvalidRequest past kMaxStatementBytes. The script cannot go on then, because the
  // statement's end is unknown.
  absl::Status AddLine(std::string_view line);
  // Returns the next statement that a semicolon has ended. Empty statements are skipped.
  std::optional<StatementText> Next();
  // At the end of the script: returns the last statement if it has no semicolon.
  std::optional<StatementText> Rest();
  // Whether a statement has begun and not ended.
  bool incomplete() const { return has_tokens_ || !scanner_.outside(); }

 private:
  bool AtStatementEnd() const;
  // Replaces a comment that starts with # by spaces.
  void BlankHashComment();
  // Takes the text before `end`.
  StatementText Cut(size_t end);

  std::string buffer_;
  size_t start_ = 0;  // what comes before it has been taken
  int64_t first_line_ = 1;
  int64_t first_column_ = 1;
  size_t scanned_ = 0;
  TextScanner scanner_;
  bool has_tokens_ = false;
  bool ends_with_line_ = false;
};

}  // namespace skep::sql
