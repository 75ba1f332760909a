#include "client/kafka/client_config.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include "client/ingest/input_errors.h"

namespace skep::kafka {

bool IsRegistrySetting(std::string_view name) {
  return name == kRegistrySetting || name == kRegistryUserSetting || name == kRegistryCaSetting ||
         name == "basic.auth.credentials.source";
}

absl::StatusOr<ClientConfig> ParseClientConfig(const std::string& path, std::string_view text) {
  const auto trim = [](std::string_view part) {
    std::string trimmed(part);
    absl::StripAsciiWhitespace(&trimmed);
    return trimmed;
  };
  ClientConfig config;
  int number = 0;
  const std::string lines = absl::StrReplaceAll(std::string(text), {{"\r\n", "\n"}, {"\r", "\n"}});
  for (const std::string_view raw : SplitText(lines, '\n')) {
    const std::string place = fmt::format("{}, line {}", Printable(path), ++number);
    const std::string line = trim(raw);
    if (line.empty() || line[0] == '#' || line[0] == '!') continue;
    const size_t equals = line.find('=');
    const std::string name = trim(line.substr(0, equals));
    const bool is_name = !name.empty() && std::ranges::all_of(name, [](char c) {
      return absl::ascii_isalnum(c) || c == '.' || c == '_';
    });
    if (equals == std::string::npos || !is_name)
      return ingest::InputError(place, "expected NAME=VALUE, such as security.protocol=SSL");
    const std::string value = trim(line.substr(equals + 1));
    if (config.try_emplace(name, value).first->second != value)
      return ingest::InputError(place, name + " is set twice; remove one of them");
  }
  return config;
}

}  // namespace skep::kafka
