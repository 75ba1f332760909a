#pragma once

#include <chrono>
#include <functional>
#include <string>

#include <absl/status/statusor.h>

#include "client/cli/context.h"

namespace skep::cli {

// Errors: a fault of the command line that names `option`.
absl::StatusOr<std::chrono::milliseconds> SpanOption(const std::string& text, const char* option);

// For --every: calls `once` at each interval until Ctrl-C, which the caller must be catching. An
// error is a warning if it is known to pass, or if `may_pass` says so. The first call must succeed.
absl::Status RepeatEvery(Run& run,
                         std::chrono::milliseconds interval,
                         const std::function<absl::Status()>& once,
                         const std::function<bool(const absl::Status&)>& may_pass);

// Pauses between looks at work that the daemon does, for longer as time passes, and says what it
// waits for. After --timeout it fails with a message that begins with `state`.
class Waiter {
 public:
  // `run` must outlive this.
  Waiter(Run& run, std::string state);

  absl::Status operator()(const std::string& what);

 private:
  Run& run_;
  std::string state_;
  MonoTime began_;
  std::string awaited_;
};

}  // namespace skep::cli
