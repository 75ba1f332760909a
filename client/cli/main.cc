#include <malloc.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include <absl/synchronization/mutex.h>

#include "client/cli/output/exit_codes.h"
#include "client/cli/output/terminal.h"
#include "client/cli/tool.h"
#include "storage/base/environment.h"
#include "storage/base/log.h"
#include "storage/remote/retry.h"
#include "storage/remote/uri_file_system.h"

namespace {

std::atomic<bool> interrupted{false};

// The first Ctrl-C asks the waiting command to detach, the second ends the process at once.
void OnInterrupt(int) {
  if (interrupted.exchange(true)) _exit(skep::cli::kInterrupted);
  skep::fs::remote::HurryRetries(true);
}

std::atomic<bool> terminated{false};

void OnTerminate(int signal) {
  terminated = true;
  OnInterrupt(signal);
}

// SIGTERM also ends the process, but only once the command has aborted its transaction.
void CatchInterrupts(bool on) {
  signal(SIGTERM, on && !terminated ? OnTerminate : SIG_DFL);
  if (terminated) raise(SIGTERM);
  if (on) interrupted = false;
  skep::fs::remote::HurryRetries(false);
  struct sigaction action{};
  action.sa_handler = on ? OnInterrupt : SIG_DFL;
  sigaction(SIGINT, &action, nullptr);
}

bool ReaderIsGone() {
  pollfd output{STDOUT_FILENO, POLLOUT, 0};
  return poll(&output, 1, 0) == 1 && (output.revents & POLLERR) != 0;
}

void TuneMemory() {
  // Arrow's allocator asks for huge pages. A short command spends more on clearing them than they
  // save, above all in a virtual machine that has handed its free ones back to the host.
  prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
  // By default the buffers of each split go back to the kernel, and the next split faults them in.
  mallopt(M_MMAP_THRESHOLD, 8 << 20);   // NOLINT(concurrency-mt-unsafe): there is one thread yet
  mallopt(M_TRIM_THRESHOLD, 32 << 20);  // NOLINT(concurrency-mt-unsafe)
}

std::string UserName() {
  if (const passwd* entry = getpwuid(getuid())) return entry->pw_name;
  return "uid-" + std::to_string(getuid());
}

}  // namespace

int main(int argc, char** argv) {
  // A reader that closes its end is seen as a failed write, not as a signal.
  signal(SIGPIPE, SIG_IGN);
  setenv("GRPC_VERBOSITY", "NONE", 0);  // its errors reach the user as statuses
  skep::SetLibraryVariables();
  TuneMemory();
  // Debian builds Abseil with this check, which walks a graph at every lock.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  std::ios::sync_with_stdio(false);
  skep::ConfigureLogging({.level = skep::LogLevel::kError}).IgnoreError();
  skep::SystemClock clock;
  skep::fs::UriFileSystem files;
  const char* endpoint = std::getenv("SKEP_ENDPOINT");
  std::error_code error;
  skep::cli::Context context{
      .in = std::cin,
      .out = std::cout,
      .err = std::cerr,
      .in_is_terminal = isatty(STDIN_FILENO) == 1,
      .err_is_terminal = isatty(STDERR_FILENO) == 1,
      .endpoint = endpoint != nullptr && *endpoint != '\0' ? endpoint : "unix:/run/skep/skepd.sock",
      .user = UserName(),
      .working_directory = std::filesystem::current_path(error).string(),
      .clock = clock,
      .fs = files,
      .connect = skep::client::Session::Connect,
      .watch_events = skep::client::WatchEvents,
      .interrupted = interrupted,
      .catch_interrupts = CatchInterrupts,
      .reader_is_gone = ReaderIsGone,
      .out_is_terminal = isatty(STDOUT_FILENO) == 1,
  };
  std::optional<skep::cli::TerminalFilter> out_filter, err_filter;
  if (context.out_is_terminal) out_filter.emplace(std::cout);
  if (context.err_is_terminal) err_filter.emplace(std::cerr);
  const int code = skep::cli::RunTool(std::vector<std::string>(argv + 1, argv + argc), context);
#ifndef SKEP_SANITIZED
  // The libraries' destructors would only free memory.
  std::cout.flush();
  std::fflush(nullptr);
  _exit(code);
#endif
  return code;
}
