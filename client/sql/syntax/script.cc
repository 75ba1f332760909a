#include "client/sql/syntax/script.h"

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include "client/sql/syntax/limits.h"
#include "storage/base/text.h"
#include "storage/base/utf8.h"
#include "storage/model/errors.h"

namespace skep::sql {

absl::Status StatementText::Relocate(const absl::Status& error) const {
  ErrorMetadata metadata = MetadataOf(error);
  std::string message = MessageOf(error);
  const auto place = [&] { return "line " + metadata["line"] + ", column " + metadata["column"]; };
  const std::string prefix = place();
  const std::optional<int64_t> line = ParseInt64(metadata["line"]);
  const std::optional<int64_t> column = ParseInt64(metadata["column"]);
  if (!line || !column || !message.starts_with(prefix)) return error;
  metadata["line"] = std::to_string(*line + first_line - 1);
  if (*line == 1) metadata["column"] = std::to_string(*column + first_column - 1);
  message.replace(0, prefix.size(), place());
  return MakeError(ReasonOf(error), message, std::move(metadata));
}

absl::Status ScriptSplitter::AddLine(std::string_view line) {
  scanned_ -= start_;
  buffer_.erase(0, std::exchange(start_, 0));
  if (buffer_.size() + line.size() > kMaxStatementBytes) {
    const int64_t number = first_line_ + (buffer_.starts_with('\n') ? 1 : 0);
    return MakeError(ErrorReason::kInvalidRequest,
                     fmt::format("line {}: {}", number, kTooLong),
                     {{"field", "text"}});
  }
  if (!incomplete()) line = WithoutByteOrderMark(line);
  if (line.ends_with('\r')) line.remove_suffix(1);
  std::ranges::replace_copy(line, std::back_inserter(buffer_), '\r', '\n');
  buffer_.push_back('\n');
  return absl::OkStatus();
}

bool ScriptSplitter::AtStatementEnd() const {
  const std::string_view rest = std::string_view{buffer_}.substr(scanned_);
  if (rest[0] == '\n') return ends_with_line_;
  if (scanner_.outside()) return rest[0] == ';';
  // An apostrophe in a value must not take the following statements with it.
  return scanner_.command() && scanner_.in_quotes() && IsSemicolonAtLineEnd(rest);
}

void ScriptSplitter::BlankHashComment() {
  if (buffer_[scanned_] != '#' || !scanner_.outside()) return;
  const std::string_view before = std::string_view{buffer_}.substr(start_, scanned_ - start_);
  const size_t last = before.find_last_not_of(" \t");
  if (last != std::string::npos && before[last] != '\n') return;
  for (size_t at = scanned_; buffer_[at] != '\n'; ++at) buffer_[at] = ' ';
}

std::optional<StatementText> ScriptSplitter::Next() {
  while (scanned_ < buffer_.size()) {
    BlankHashComment();
    if (AtStatementEnd() && has_tokens_) {
      StatementText statement = Cut(scanned_ + 1);
      statement.text.pop_back();
      return statement;
    }
    if (AtStatementEnd()) buffer_[scanned_] = ' ';
    const std::string_view rest = std::string_view{buffer_}.substr(scanned_);
    const bool no_break_space = rest.starts_with("\xC2\xA0");
    if (!has_tokens_ && scanner_.outside() && !no_break_space && !absl::ascii_isspace(rest[0]) &&
        !rest.starts_with("--") && !rest.starts_with("/*")) {
      has_tokens_ = true;
      scanner_ = TextScanner(IsCommand(rest));
      ends_with_line_ = rest[0] == '!';
    }
    scanned_ += no_break_space ? 2 : scanner_.Step(rest);
  }
  return std::nullopt;
}

std::optional<StatementText> ScriptSplitter::Rest() {
  const bool found = incomplete();
  StatementText statement = Cut(buffer_.size());
  statement.text.erase(statement.text.find_last_not_of(" \t\r\n") + 1);
  return found ? std::optional(std::move(statement)) : std::nullopt;
}

StatementText ScriptSplitter::Cut(size_t end) {
  StatementText statement{buffer_.substr(start_, end - start_), first_line_, first_column_};
  first_line_ += std::ranges::count(statement.text, '\n');
  const size_t line_start = statement.text.rfind('\n') + 1;
  if (line_start > 0) first_column_ = 1;
  first_column_ += CharacterCount(std::string_view{statement.text}.substr(line_start));
  start_ = scanned_ = end;
  scanner_ = TextScanner();
  has_tokens_ = ends_with_line_ = false;
  return statement;
}

}  // namespace skep::sql
