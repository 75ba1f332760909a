#include "storage/model/remedy.h"

#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>

#include "storage/base/text.h"
#include "storage/model/errors.h"

namespace skep {

std::string ShellWord(std::string_view text) {
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) || std::string_view("_-.,/:=%+@").find(c) != std::string::npos;
  };
  std::string shown = Printable(text);
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return shown;
  return "'" + absl::StrReplaceAll(shown, {{"'", R"('\'')"}}) + "'";
}

std::string ShellWord(const TableName& table, const std::string& partition) {
  return ShellWord(ObjectName(table, partition));
}

std::string RepairCommand(const TableName& table, const std::string& partition) {
  return "skepctl repair " + ShellWord(table, partition);
}

absl::Status WithRemedy(const absl::Status& error, const std::string& command) {
  ErrorMetadata metadata = MetadataOf(error);
  if (ReasonOf(error) == ErrorReason::kUnspecified || !metadata.emplace(kRemedyKey, command).second)
    return error;
  return MakeError(
      ReasonOf(error), MessageOf(error) + "; run `" + command + "`", std::move(metadata));
}

std::string RemedyOf(const absl::Status& error) { return MetadataOf(error)[kRemedyKey]; }

}  // namespace skep
