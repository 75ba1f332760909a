#include "client/sql/syntax/variables.h"

#include <algorithm>

#include "client/ddl/lexer.h"
#include "client/sql/syntax/limits.h"
#include "storage/base/text.h"

namespace skep::sql {

absl::StatusOr<std::string> SubstituteVariables(std::string_view text, const Variables& variables) {
  constexpr std::string_view kPrefixes[] = {"hivevar:", "hiveconf:", "env:", "system:"};
  std::string result;
  size_t copied = 0;
  size_t line_end = 0;
  bool in_comment = false;
  for (size_t open = text.find("${"); open != text.npos; open = text.find("${", open + 2)) {
    const size_t close = text.find_first_of("}$ \n", open + 2);
    if (open >= line_end) {
      in_comment = TrimBlanks(text.substr(text.rfind('\n', open) + 1)).starts_with("--");
      line_end = text.find('\n', open);
    }
    if (close == text.npos || text[close] != '}' || in_comment) continue;
    const std::string name(text.substr(open + 2, close - open - 2));
    const bool prefixed = std::ranges::any_of(
        kPrefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
    const auto value = variables.find(prefixed ? name : "hivevar:" + name);
    if (value != variables.end()) {
      result.append(text.substr(copied, open - copied)).append(value->second);
      copied = close + 1;
      if (result.size() > kMaxStatementBytes) break;  // the parser refuses it
    } else if (prefixed) {
      return ddl::ErrorAt(ErrorReason::kInvalidRequest,
                          text,
                          open,
                          "the variable " + name + " is not set; use --hivevar or SET");
    }
  }
  return result.append(text.substr(copied));
}

}  // namespace skep::sql
