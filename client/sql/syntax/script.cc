#include "client/sql/syntax/script.h"

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>

#include "storage/base/text.h"
#include "storage/format/json_text.h"
#include "storage/model/errors.h"

namespace skep::sql {

absl::Status StatementText::Relocate(const absl::Status& error) const {
  ErrorMetadata metadata = MetadataOf(error);
  std::string message = MessageOf(error);
  const std::string prefix = "line " + metadata["line"];
  const std::optional<int64_t> line = ParseInt64(metadata["line"]);
  if (!line || !message.starts_with(prefix)) return error;
  metadata["line"] = std::to_string(*line + first_line - 1);
  message.replace(0, prefix.size(), "line " + metadata["line"]);
  return MakeError(ReasonOf(error), message, std::move(metadata));
}

void ScriptSplitter::AddLine(std::string_view line) {
  if (!incomplete()) line = WithoutByteOrderMark(line);
  if (line.ends_with('\r')) line.remove_suffix(1);
  std::ranges::replace_copy(line, std::back_inserter(buffer_), '\r', '\n');
  buffer_.push_back('\n');
}

std::optional<StatementText> ScriptSplitter::Next() {
  constexpr std::pair<std::string_view, std::string_view> kPairs[] = {
      {"--", "\n"}, {"/*", "*/"}, {"'", "'"}, {"\"", "\""}, {"`", "`"}};
  while (scanned_ < buffer_.size()) {
    const std::string_view rest = std::string_view{buffer_}.substr(scanned_);
    if (!closer_.empty()) {
      const bool escape = rest[0] == '\\' && (closer_ == "'" || closer_ == "\"");
      scanned_ += escape ? 2 : rest.starts_with(closer_) ? std::exchange(closer_, {}).size() : 1;
      continue;
    }
    if (rest[0] == ';' && !has_tokens_) {
      buffer_[scanned_++] = ' ';
      continue;
    }
    if (rest[0] == ';') {
      StatementText statement = Cut(scanned_ + 1);
      statement.text.pop_back();
      has_tokens_ = false;
      return statement;
    }
    const auto* pair = std::ranges::find_if(
        kPairs, [&](const auto& candidate) { return rest.starts_with(candidate.first); });
    if (pair != std::end(kPairs)) closer_ = pair->second;
    const bool comment = closer_ == "\n" || closer_ == "*/";
    const bool no_break_space = rest.starts_with("\xC2\xA0");
    has_tokens_ |= !comment && !no_break_space && !absl::ascii_isspace(rest[0]);
    scanned_ += comment || no_break_space ? 2 : 1;
  }
  return std::nullopt;
}

std::optional<StatementText> ScriptSplitter::Rest() {
  const bool found = incomplete();
  StatementText statement = Cut(buffer_.size());
  statement.text.erase(statement.text.find_last_not_of(" \t\r\n") + 1);
  has_tokens_ = false;
  closer_ = {};
  return found ? std::optional(std::move(statement)) : std::nullopt;
}

StatementText ScriptSplitter::Cut(size_t end) {
  StatementText statement{buffer_.substr(0, end), first_line_};
  first_line_ += std::ranges::count(statement.text, '\n');
  const size_t line_start = statement.text.rfind('\n') + 1;
  scanned_ = format::CharacterCount(statement.text.substr(line_start));
  buffer_.replace(0, end, scanned_, ' ');
  return statement;
}

}  // namespace skep::sql
