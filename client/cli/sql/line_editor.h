#pragma once

#include <functional>
#include <string>
#include <vector>

#include <absl/status/status.h>

struct editline;
struct history;

namespace skep::cli {

// Reads lines from the terminal, with editing, a history and completion by Tab.
class LineEditor {
 public:
  enum class Result { kLine, kInterrupted, kEnd };

  // Must have succeeded before an editor is made.
  static absl::Status LoadLibrary();

  // `words` returns the candidates for completion. An empty `history_file` keeps no history.
  LineEditor(std::string history_file, std::function<std::vector<std::string>()> words);
  ~LineEditor();
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  // kInterrupted needs a handler for SIGINT.
  Result Read(const std::string& prompt, std::string* line);
  void Remember(const std::string& entry);

 private:
  static LineEditor& Of(editline* editor);
  static unsigned char Complete(editline* editor, int key);

  const std::string history_file_;
  const std::function<std::vector<std::string>()> words_;
  std::string prompt_;
  editline* editor_;
  struct history* history_;
};

}  // namespace skep::cli
