#include "client/cli/output/terminal.h"

#include <algorithm>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "storage/base/utf8.h"

namespace skep::cli {
namespace {

std::ostream& WriteControl(std::ostream& stream, std::string_view code) {
  auto* const filter = dynamic_cast<TerminalFilter*>(stream.rdbuf());
  if (filter == nullptr) return stream << code;
  filter->terminal().sputn(code.data(), std::ssize(code));
  return stream;
}

}  // namespace

std::streamsize TerminalFilter::xsputn(const char* bytes, std::streamsize count) {
  std::string shown;
  for (std::string_view rest(bytes, count); !rest.empty();) {
    const auto [code, length] = FirstCharacter(rest);
    if (length == 0) {
      shown += "\uFFFD";
    } else if ((code < ' ' && code != '\t' && code != '\n') || (code >= 0x7F && code <= 0x9F)) {
      shown += fmt::format("\\u{:04x}", code);
    } else {
      shown += rest.substr(0, length);
    }
    rest.remove_prefix(std::max<size_t>(length, 1));
  }
  return terminal_.sputn(shown.data(), std::ssize(shown)) == std::ssize(shown) ? count : 0;
}

TerminalFilter::int_type TerminalFilter::overflow(int_type byte) {
  const char text = traits_type::to_char_type(byte);
  if (byte == traits_type::eof() || xsputn(&text, 1) == 1) return traits_type::not_eof(byte);
  return traits_type::eof();
}

std::ostream& ClearLine(std::ostream& stream) { return WriteControl(stream, "\r\x1b[K"); }
std::ostream& ClearScreen(std::ostream& stream) { return WriteControl(stream, "\x1b[H\x1b[2J"); }

}  // namespace skep::cli
