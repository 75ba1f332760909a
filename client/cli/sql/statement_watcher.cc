#include "client/cli/sql/statement_watcher.h"

#include <chrono>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "storage/base/counted.h"

namespace skep::cli {
namespace {

constexpr std::string_view kClearLine = "\r\033[K";

std::string ProgressText(const sql::Progress& progress) {
  if (progress.waiting_for_lock) return "waiting for a lock; see `skepctl show locks`";
  if (progress.rows_read == 0) return "working";
  return fmt::format(
      "{} read ({:.0f}%)", Counted(progress.rows_read, "row"), 100 * progress.fraction);
}

}  // namespace

StatementWatcher::StatementWatcher(Run& run, sql::Connection& connection)
    : run_(run),
      connection_(connection),
      may_show_(run.io().err_is_terminal && !run.global().quiet) {
  run_.io().catch_interrupts(true);
  thread_ = std::thread([this] { Watch(); });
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
  if (std::exchange(showing_, false)) run_.io().err << kClearLine << std::flush;
}

void StatementWatcher::Watch() {
  const MonoTime start = run_.io().clock.MonoNow();
  while (!done_.WaitForNotificationWithTimeout(absl::Milliseconds(50))) {
    if (run_.io().interrupted) connection_.Interrupt();
    const auto seconds = (run_.io().clock.MonoNow() - start) / std::chrono::seconds(1);
    const absl::MutexLock lock(&mutex_);
    if (!may_show_ || seconds == 0) continue;
    run_.io().err << kClearLine << seconds << "s: " << ProgressText(connection_.progress())
                  << std::flush;
    showing_ = true;
  }
}

}  // namespace skep::cli
