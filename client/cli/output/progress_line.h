#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "client/cli/context.h"
#include "client/cli/output/terminal.h"

namespace skep::cli {

// Says on stderr how far a long command has come. A terminal gets one line that changes, and a log
// a new one every half minute. Nothing is said in the first second, or with -q.
class ProgressLine {
 public:
  explicit ProgressLine(Run& run) : run_(run), next_(run.io().clock.MonoNow() + Interval()) {}
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;
  ~ProgressLine() { Clear(); }

  void Show(const std::string& text) {
    const MonoTime now = run_.io().clock.MonoNow();
    if (now < next_ || run_.global().quiet) return;
    next_ = now + Interval();
    Clear();
    is_shown_ = run_.io().err_is_terminal;
    run_.io().err << text << (is_shown_ ? "" : "\n") << std::flush;
  }

  // Before any other output.
  void Clear() {
    if (std::exchange(is_shown_, false)) run_.io().err << ClearLine << std::flush;
  }

 private:
  std::chrono::seconds Interval() const {
    return std::chrono::seconds(run_.io().err_is_terminal ? 1 : 30);
  }

  Run& run_;
  MonoTime next_;
  bool is_shown_ = false;
};

}  // namespace skep::cli
