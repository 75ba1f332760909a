#pragma once

#include <ostream>
#include <streambuf>

namespace skep::cli {

// While it lives, no control code that is written to the stream gets through, except tabs and line
// feeds. Each is shown as in JSON and SQL, such as \u001b, and a byte that is not UTF-8 as U+FFFD.
// A character must come in one write. The stream must outlive the filter.
class TerminalFilter final : public std::streambuf {
 public:
  explicit TerminalFilter(std::ostream& stream) : stream_(stream), terminal_(*stream.rdbuf(this)) {}
  TerminalFilter(const TerminalFilter&) = delete;
  TerminalFilter& operator=(const TerminalFilter&) = delete;
  ~TerminalFilter() override { stream_.rdbuf(&terminal_); }

  std::streambuf& terminal() { return terminal_; }

 private:
  std::streamsize xsputn(const char* bytes, std::streamsize count) override;
  int_type overflow(int_type byte) override;
  int sync() override { return terminal_.pubsync(); }

  std::ostream& stream_;
  std::streambuf& terminal_;
};

// The program's own control codes, which go past a filter.
std::ostream& ClearLine(std::ostream& stream);
std::ostream& ClearScreen(std::ostream& stream);

}  // namespace skep::cli
