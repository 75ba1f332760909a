#include "client/cli/sql/line_editor.h"

#include <histedit.h>
#include <langinfo.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <clocale>
#include <cstdio>
#include <utility>

#include <absl/strings/ascii.h>

#include "storage/base/shared_library.h"
#include "storage/base/text.h"

namespace skep::cli {
namespace {

constinit SharedLibrary edit_library("libedit.so.2", "el_init");
SKEP_LIBRARY_FUNCTION(edit_library, el_end);
SKEP_LIBRARY_FUNCTION(edit_library, el_get);
SKEP_LIBRARY_FUNCTION(edit_library, el_gets);
SKEP_LIBRARY_FUNCTION(edit_library, el_init);
SKEP_LIBRARY_FUNCTION(edit_library, el_insertstr);
SKEP_LIBRARY_FUNCTION(edit_library, el_line);
SKEP_LIBRARY_FUNCTION(edit_library, el_set);
SKEP_LIBRARY_FUNCTION(edit_library, el_source);
SKEP_LIBRARY_FUNCTION(edit_library, history_end);
SKEP_LIBRARY_FUNCTION(edit_library, history_init);
constinit LibraryFunction<decltype(::history)> run_history(edit_library, "history");

constexpr int kHistoryEntries = 1000;

std::string WordBeforeCursor(EditLine* editor) {
  const LineInfo* line = el_line(editor);
  const char* start = line->cursor;
  while (start > line->buffer &&
         (absl::ascii_isalnum(start[-1]) || start[-1] == '_' || start[-1] == '.'))
    --start;
  return {start, line->cursor};
}

bool HasPendingInput() {
  pollfd input{STDIN_FILENO, POLLIN, 0};
  return poll(&input, 1, 0) > 0;
}

}  // namespace

absl::Status LineEditor::LoadLibrary() {
  // libedit drops every character that the locale lacks, and statements are UTF-8.
  for (const char* name : {"C.UTF-8", "en_US.UTF-8", ""}) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no other thread uses the locale
    if (std::setlocale(LC_CTYPE, name) != nullptr && std::string(nl_langinfo(CODESET)) == "UTF-8")
      return edit_library.Load();
  }
  return absl::FailedPreconditionError(
      "the prompt needs a UTF-8 locale; install C.UTF-8, name another in LC_ALL, or give the "
      "statements with -f FILE");
}

LineEditor::LineEditor(std::string history_file, std::function<std::vector<std::string>()> words)
    : history_file_(std::move(history_file)), words_(std::move(words)), history_(history_init()) {
  editor_ = el_init("skepctl", stdin, stderr, stderr);
  HistEvent event;
  run_history(history_, &event, H_SETSIZE, kHistoryEntries);
  run_history(history_, &event, H_SETUNIQUE, 1);
  run_history(history_, &event, H_LOAD, history_file_.c_str());
  el_set(editor_, EL_CLIENTDATA, this);
  el_set(editor_, EL_EDITOR, "emacs");
  el_set(editor_, EL_SIGNAL, 1);
  el_set(editor_, EL_HIST, run_history.get(), history_);
  el_set(editor_, EL_PROMPT, +[](EditLine* editor) { return Of(editor).prompt_.data(); });
  el_set(editor_, EL_ADDFN, "complete", "Complete a word", Complete);
  el_set(editor_, EL_BIND, "^I", "complete", nullptr);
  el_set(editor_, EL_BIND, "^R", "em-inc-search-prev", nullptr);
  el_source(editor_, nullptr);
}

LineEditor::~LineEditor() {
  el_end(editor_);
  history_end(history_);
}

LineEditor& LineEditor::Of(EditLine* editor) {
  LineEditor* self = nullptr;
  el_get(editor, EL_CLIENTDATA, &self);
  return *self;
}

LineEditor::Result LineEditor::Read(const std::string& prompt, std::string* line) {
  prompt_ = prompt;
  // libedit would print the prompt first, and lose a Ctrl-D typed before it enters raw mode.
  el_set(editor_, EL_PREP_TERM, 1);
  int count = 0;
  const char* text = el_gets(editor_, &count);
  if (text == nullptr) return count < 0 && errno == EINTR ? Result::kInterrupted : Result::kEnd;
  *line = text;
  if (line->ends_with('\n')) line->pop_back();
  return Result::kLine;
}

void LineEditor::Remember(const std::string& entry) {
  HistEvent event;
  run_history(history_, &event, H_ENTER, entry.c_str());
  run_history(history_, &event, H_SAVE, history_file_.c_str());
}

unsigned char LineEditor::Complete(EditLine* editor, int /*key*/) {
  const std::string typed = WordBeforeCursor(editor);
  // A tab in pasted text is white space.
  if (typed.empty() || HasPendingInput())
    return el_insertstr(editor, "\t") == 0 ? CC_REFRESH : CC_ERROR;
  const bool upper_case = absl::ascii_isupper(typed.back());
  std::vector<std::string> matches;
  for (const std::string& word : Of(editor).words_()) {
    if (!AsciiLower(word).starts_with(AsciiLower(typed))) continue;
    matches.push_back(upper_case ? absl::AsciiStrToUpper(word) : AsciiLower(word));
  }
  if (matches.empty()) return CC_ERROR;
  std::ranges::sort(matches);
  matches.erase(std::unique(matches.begin(), matches.end()), matches.end());
  const std::string& first = matches.front();
  const std::string common(first.begin(), std::ranges::mismatch(first, matches.back()).in1);
  if (common.size() > typed.size()) el_insertstr(editor, common.c_str() + typed.size());
  if (common.size() > typed.size() || matches.size() == 1) return CC_REFRESH;
  std::fprintf(stderr, "\n%s\n", Printable(JoinText(matches, "  ")).c_str());
  return CC_REDISPLAY;
}

}  // namespace skep::cli
