#include "client/cli/sql/statement_watcher.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <chrono>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "client/cli/interrupts.h"
#include "client/cli/output/terminal.h"
#include "storage/base/counted.h"
#include "storage/fs/unique_fd.h"

namespace skep::cli {
namespace {

// Without a terminal, only a long wait for a lock is reported, and only once.
constexpr int64_t kSecondsUntilLogged = 15;

std::string ProgressText(const sql::Progress& progress) {
  if (progress.waiting_for_lock) return "waiting for a lock; see `skepctl show locks`";
  if (progress.rows_read == 0) return "working";
  return fmt::format(
      "{} read ({:.0f}%)", Counted(progress.rows_read, "row"), 100 * progress.fraction);
}

// A write to a full pipe would keep `printer` from ending its transaction. The signal makes it
// start that write again, on the new descriptor.
void DiscardOutputIfFull(pthread_t printer) {
  pollfd output{STDOUT_FILENO, POLLOUT, 0};
  if (poll(&output, 1, 0) != 0) return;
  const fs::UniqueFd nowhere(open("/dev/null", O_WRONLY | O_CLOEXEC));
  dup2(nowhere.get(), STDOUT_FILENO);
  signal(SIGURG, [](int) {});
  pthread_kill(printer, SIGURG);
}

}  // namespace

StatementWatcher::StatementWatcher(Run& run, sql::Connection& connection, bool is_at_prompt)
    : run_(run),
      connection_(connection),
      is_at_prompt_(is_at_prompt),
      may_show_(!run.global().quiet) {
  run_.io().catch_interrupts(true);
  thread_ = std::thread([this] { WatchStatement(); });
}

StatementWatcher::~StatementWatcher() {
  done_.Notify();
  thread_.join();
  HideProgress();
  run_.io().catch_interrupts(false);
}

void StatementWatcher::HideProgress() {
  const absl::MutexLock lock(&mutex_);
  may_show_ = false;
  if (std::exchange(showing_, false)) run_.io().err << ClearLine << std::flush;
}

void StatementWatcher::WatchStatement() {
  const MonoTime start = run_.io().clock.MonoNow();
  constexpr absl::Duration kTick = absl::Milliseconds(50);
  absl::Duration since_interrupt;
  while (!done_.WaitForNotificationWithTimeout(kTick)) {
    if (run_.io().interrupted) {
      connection_.Interrupt();
      if (!is_at_prompt_) DiscardOutputIfFull(printer_);
      since_interrupt += kTick;
    }
    // At a prompt, Ctrl-C ends only the statement.
    if (since_interrupt > kTimeToAbort && !is_at_prompt_) EndWithoutAbort(run_);
    const auto seconds = (run_.io().clock.MonoNow() - start) / std::chrono::seconds(1);
    const absl::MutexLock lock(&mutex_);
    if (!may_show_ || seconds == 0) continue;
    const sql::Progress progress = connection_.progress();
    if (run_.io().err_is_terminal) {
      run_.io().err << ClearLine << seconds << "s: " << ProgressText(progress) << std::flush;
      showing_ = true;
    } else if (progress.waiting_for_lock && seconds >= kSecondsUntilLogged) {
      run_.Say(ProgressText(progress));
      may_show_ = false;
    }
  }
}

}  // namespace skep::cli
